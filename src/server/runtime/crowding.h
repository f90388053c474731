// Finds out whether this process has a processor to spare (docs/architecture.md#threads). The
// kernel preempts a thread only if it has no idle processor for another one, so the share of forced
// context switches tells that, whatever else runs on the machine. It is not thread-safe.
#pragma once

#include <sys/resource.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include "common/time.h"

namespace steward::runtime {

class Crowding {
 public:
  struct Switches {
    std::int64_t voluntary = 0;
    std::int64_t forced = 0;
  };
  static constexpr Duration kPeriod = 250ms;

  static Switches switches_of_process() {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-union-access)
    return {usage.ru_nvcsw, usage.ru_nivcsw};
  }

  explicit Crowding(std::function<Switches()> count = switches_of_process)
      : count_(std::move(count)) {}

  bool is_crowded() const { return is_crowded_; }

  // It counts the switches at most once in each period.
  void look(std::chrono::steady_clock::time_point now) {
    if (now - looked_at_ < kPeriod) return;
    looked_at_ = now;
    const Switches before = std::exchange(switches_, count_());
    is_crowded_ = (switches_.forced - before.forced) * kVoluntaryForEachForced >
                  switches_.voluntary - before.voluntary;
  }

 private:
  static constexpr std::int64_t kVoluntaryForEachForced = 16;

  std::function<Switches()> count_;
  std::chrono::steady_clock::time_point looked_at_;
  Switches switches_;
  bool is_crowded_ = false;
};

}  // namespace steward::runtime
