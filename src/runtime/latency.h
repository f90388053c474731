// Where a server's time goes: durations between the marks of step::Output, and of disk writes.
// Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "common/samples.h"
#include "step/output.h"

namespace steward::runtime {

class Latency {
 public:
  using Clock = std::chrono::steady_clock;

  void on_mark(const step::Mark& mark);
  void on_disk_write(Clock::duration took);

  // For each step NAME the counters NAME_count and NAME_us, the sum of its durations.
  void fill(wire::StatusReply& reply) const;
  metrics::Samples histograms() const;

 private:
  using Started = std::map<std::uint64_t, Clock::time_point>;

  static void start(Started& started, std::uint64_t number);
  static void finish(Started& started, std::uint64_t number, metrics::Distribution& durations);

  mutable std::mutex mutex_;
  Started ordering_started_;
  Started signing_started_;
  metrics::Distribution ordering_;
  metrics::Distribution signing_;
  metrics::Distribution disk_;
};

}  // namespace steward::runtime
