// Decides for how long heavy work pauses after it has slowed a light client down
// (docs/protocols/clients.md#admission-control). Going first does not help a light request, because
// it still waits for the heavy work that has begun. Gateways and servers both use this rule.
//
// Reads no clock: times are since any fixed instant. Not thread-safe.
#pragma once

#include <algorithm>
#include <utility>

#include "common/time.h"

namespace steward {

inline constexpr Duration kLongAgo = -3600s;

class Throttle {
 public:
  // The best recent latency of one kind of light request.
  class Baseline {
   public:
    // Takes every answer. A client that asks rarely would miss the pause, so it is never slow.
    bool is_slow(Duration asked, Duration now) {
      const Duration took = now - asked;
      const bool is_frequent = asked - std::exchange(answered_, now) <= kLongestThought;
      if (is_frequent && now - period_ >= kPeriod) {
        period_ = now;
        best_before_ = std::exchange(best_, took);
        return true;  // The pause that follows shows how fast a request can be.
      }
      best_ = std::min(best_, took);
      return is_frequent && took > 3 * std::min(best_, best_before_) + kJitter;
    }

   private:
    static constexpr Duration kLongestThought = 250ms;
    static constexpr Duration kPeriod = 10s;
    static constexpr Duration kJitter = 500us;

    Duration answered_ = kLongAgo;
    Duration period_ = kLongAgo;
    Duration best_ = Duration::max();
    Duration best_before_ = Duration::max();
  };

  explicit Throttle(Duration longest_pause) : longest_(longest_pause) {}

  // A light request was slow while heavy work ran. This begins a pause or extends it.
  void slowed(Duration asked, Duration now) {
    if (now >= until_) {
      busy_since_ = std::max(asked, until_);
      latest_end_ = now + longest_;
    }
    extend(now);
  }
  // Heavy work that had begun before the pause has ended.
  void heavy_ended(Duration now) {
    if (now < until_) extend(now);
  }

  // No heavy work begins before this time.
  Duration until() const { return until_; }

 private:
  void extend(Duration now) {
    until_ = std::min(now + std::min(2 * (now - busy_since_), longest_ / 2), latest_end_);
  }

  const Duration longest_;
  Duration busy_since_ = kLongAgo;
  Duration latest_end_ = kLongAgo;
  Duration until_ = kLongAgo;
};

}  // namespace steward
