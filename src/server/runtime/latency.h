// Where a server's time goes: durations between the marks of step::Output, of disk writes, and of
// the updates that clients send to this server. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "common/metrics.h"
#include "common/samples.h"
#include "protocol/site/application.h"
#include "server/step/output.h"

namespace steward::runtime {

class Latency {
 public:
  using Clock = std::chrono::steady_clock;

  void on_update(const site::UpdateKey& key);
  // `executed` is false for the answer to an update that was executed earlier.
  void on_answer(const site::UpdateKey& key, bool executed);
  void on_mark(const step::Mark& mark);
  void on_disk_write(Clock::duration took);
  void forget_unfinished();  // The marks of a new epoch have their own numbers.

  // For each step NAME the counters NAME_count and NAME_us, the sum of its durations.
  void fill(wire::StatusReply& reply) const;
  metrics::Samples histograms() const;

 private:
  using Started = std::map<std::uint64_t, Clock::time_point>;

  static void start(Started& started, std::uint64_t number);
  static void finish(Started& started, std::uint64_t number, metrics::Distribution& durations);

  mutable std::mutex mutex_;
  std::map<site::UpdateKey, Clock::time_point> updates_arrived_;
  metrics::Distribution updates_;
  Started ordering_started_;
  Started signing_started_;
  metrics::Distribution ordering_;
  metrics::Distribution signing_;
  metrics::Distribution disk_;
};

}  // namespace steward::runtime
