// Decides when to repeat a message that has not been answered
// (docs/protocols/clients.md#slow-servers). Time is counted in periods of a timer that the caller
// runs. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/time.h"

namespace steward {

// Returns `first` after so many doublings, or `cap` if that is less. It cannot overflow.
constexpr Duration doubled(Duration first, std::uint64_t times, Duration cap) {
  for (; times > 0 && first > Duration(0) && first < cap; --times) first *= 2;
  return std::min(first, cap);
}

// Learns from recent answers how many periods to wait before the first repeat.
class ObservedDelay {
 public:
  explicit ObservedDelay(std::uint32_t most) : most_(most) {}

  // Between 1 and `most`. It is 1 while answers arrive within a period.
  std::uint32_t periods() const { return periods_; }
  bool slow() const { return periods_ > 1; }

  // An answer arrived after `waited` whole periods. The growth is limited, so that a single outage
  // does not count as lasting slowness.
  void observe(std::uint32_t waited) {
    const std::uint32_t needed = 2 * std::min(waited, most_) + 1;
    periods_ = std::min({std::max(periods_ - 1, needed), kMostGrowth * periods_, most_});
  }

 private:
  static constexpr std::uint32_t kMostGrowth = 4;

  std::uint32_t most_;
  std::uint32_t periods_ = 1;
};

// Times one wait after another. The first repeat is due after the observed delay, and each further
// pause is twice as long, up to `most` periods.
class Backoff {
 public:
  explicit Backoff(std::uint32_t most) : most_(most), delay_(most) {}

  const ObservedDelay& delay() const { return delay_; }
  std::uint32_t waited() const { return waited_; }

  // Counts a period without an answer. Returns true if a repeat is due.
  bool tick() {
    ++waited_;
    if (++since_repeat_ < pause_) return false;
    since_repeat_ = 0;
    pause_ = std::min(2 * pause_, most_);
    return true;
  }

  // The caller has repeated the message for another reason, and to a new receiver.
  void repeated() {
    since_repeat_ = 0;
    pause_ = delay_.periods();
  }

  // Ends the wait and learns from its length.
  void answered() {
    delay_.observe(waited_);
    restart();
  }

  // Ends the wait without learning from it.
  void restart() {
    waited_ = 0;
    repeated();
  }

 private:
  std::uint32_t most_;
  ObservedDelay delay_;
  std::uint32_t waited_ = 0;
  std::uint32_t since_repeat_ = 0;
  std::uint32_t pause_ = 1;
};

}  // namespace steward
