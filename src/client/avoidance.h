// How long a client avoids a server that has cost it time. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/time.h"

namespace steward::client {

class Avoidance {
 public:
  // A server that always costs as much as it can thus takes about 3% of the time, and then less.
  static constexpr std::int64_t kTimesTheLoss = 32;
  static constexpr Duration kLongest{600'000'000};

  bool lasts(Duration now) const { return now < until_; }
  Duration until() const { return until_; }
  void end(Duration now) { until_ = std::min(until_, now); }

  // Extends the pause, or begins one. A pause that soon follows another is doubled.
  void add(Duration loss, Duration now) {
    constexpr std::int64_t kMostFactor = 128;
    if (!lasts(now)) {
      const bool is_repeated = factor_ > 0 && now - until_ < kLongest;
      factor_ = is_repeated ? std::min(2 * factor_, kMostFactor) : 1;
      until_ = now;
    }
    until_ = std::min(until_ + loss * kTimesTheLoss * factor_, now + kLongest);
  }

 private:
  Duration until_{0};
  std::int64_t factor_ = 0;
};

}  // namespace steward::client
