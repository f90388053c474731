// The evidence on which a client repeats an update before its back-off has ended
// (docs/protocols/clients.md#when-a-back-off-ends-early). Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>

#include "common/probe.h"

namespace steward::client {

// Remembers the newest updates that were answered within T0, by the power of two of their size.
class PromptUpdates {
 public:
  void add(std::uint64_t request, std::size_t bytes) {
    std::uint64_t& newest = newest_.at(static_cast<std::size_t>(std::bit_width(bytes)));
    newest = std::max(newest, request);
  }
  // Returns the newest request that had about so many bytes or more, or 0 if there is none.
  std::uint64_t newest(std::size_t bytes) const {
    return *std::max_element(newest_.begin() + std::bit_width(bytes), newest_.end());
  }

 private:
  std::array<std::uint64_t, std::numeric_limits<std::size_t>::digits + 1> newest_{};
};

// Belongs to one signed update. Each piece of evidence justifies one repeat.
class RetryEvidence {
 public:
  // Call it at the end of each period, with the number of servers that have replied so far. With
  // `after_whole_period`, the replies of this period count only at the end of the next.
  bool take_new_replies(std::size_t repliers, bool after_whole_period) {
    const std::size_t earlier = std::exchange(repliers_, repliers);
    if ((after_whole_period ? earlier : repliers) <= used_repliers_) return false;
    used_repliers_ = repliers;
    return true;
  }

  // The requests from `next_request` on are younger than the copy that is being sent.
  void copy_sent(std::uint64_t next_request) { first_younger_ = next_request; }
  bool has_overtaking_left() const { return overtakings_ < kMaxOvertakings; }
  bool take_overtaking(std::uint64_t prompt_request) {
    if (prompt_request < first_younger_ || !has_overtaking_left()) return false;
    ++overtakings_;
    return true;
  }

  // Each further replier allows another copy, because the earlier replies may have been false.
  bool take_reconnection(std::size_t server, std::size_t repliers) {
    std::size_t& used = repliers_at_reconnection_[server];
    if (repliers <= used) return false;
    used = repliers;
    probe<"client asks a reconnected server">();
    return true;
  }

 private:
  // An overloaded server may keep dropping one update while it admits others.
  static constexpr std::uint32_t kMaxOvertakings = 3;

  std::size_t repliers_ = 0;
  std::size_t used_repliers_ = 0;
  std::uint64_t first_younger_ = std::numeric_limits<std::uint64_t>::max();
  std::uint32_t overtakings_ = 0;
  std::map<std::size_t, std::size_t> repliers_at_reconnection_;
};

}  // namespace steward::client
