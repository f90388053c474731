// The time that one client process signs into its requests. It stands still while the machine's
// clock makes up for a small step back. A large step is taken for the correction of a wrong clock:
// the process follows it under a new number, for which servers know no time. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/split_mix.h"
#include "common/time.h"

namespace steward::kv {

class SenderClock {
 public:
  static constexpr UnixMs kLargestSmallStep = 10'000;

  // `random` tells this process from others with the same client key.
  explicit SenderClock(std::uint64_t random) : sender_(random | 1), seeds_(random) {}

  UnixMs read(UnixMs wall_clock) {
    if (wall_clock + kLargestSmallStep < latest_) {
      sender_ += 2;
      latest_ = 0;
    }
    return latest_ = std::max(latest_, wall_clock);
  }

  std::uint64_t sender() const { return sender_; }  // It is odd, and so never 0.
  // It tells apart the random choices of requests that carry the same time.
  std::uint64_t draw_seed() { return split_mix(seeds_); }

 private:
  std::uint64_t sender_;
  std::uint64_t seeds_;
  UnixMs latest_ = 0;
};

}  // namespace steward::kv
