// Adds to a server's status how long ago its last scrub finished, since the server has no clock.
// Not thread-safe.
#pragma once

#include <chrono>

#include "wire/record_health.h"

namespace steward::runtime {

class ScrubClock {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The age is as exact as these calls are frequent.
  void look(wire::StatusReply& status, Time now) {
    wire::RecordHealth health = wire::RecordHealth::of(status);
    if (std::exchange(scrubs_, health.scrubs) != health.scrubs) finished_ = now;
    if (scrubs_ == 0) return;
    health.scrub_age_s = static_cast<std::uint64_t>((now - finished_) / std::chrono::seconds(1));
    health.put_into(status);
  }

 private:
  std::uint64_t scrubs_ = 0;
  Time finished_;
};

}  // namespace steward::runtime
