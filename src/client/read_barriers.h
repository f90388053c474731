// The linearizable reads that wait for a barrier, and the barriers that are under way
// (docs/protocols/clients.md#read-barriers). Requests are numbered in the order in which they
// begin, so a barrier serves exactly the reads with lower numbers. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "common/time.h"

namespace steward::client {

class ReadBarriers {
 public:
  using Id = std::uint64_t;

  // Beyond this many, barriers follow each other after kPause.
  static constexpr std::size_t kAtOnce = 2;
  static constexpr Duration kPause = 5ms;
  // No more pile up in an outage.
  static constexpr std::size_t kMost = 64;

  void add_read(Id read) { reads_.insert(read); }
  void add_barrier(Id barrier) { barriers_.insert(barrier); }
  bool is_barrier(Id id) const { return barriers_.contains(id); }
  std::size_t under_way() const { return barriers_.size(); }
  void forget(Id id) {
    reads_.erase(id);
    barriers_.erase(id);
  }

  // Whether a read has begun after all barriers that are under way, and another one may begin.
  bool needs_barrier() const {
    if (reads_.empty() || barriers_.size() >= kMost) return false;
    return barriers_.empty() || *reads_.rbegin() > *barriers_.rbegin();
  }

  // Removes the reads that this barrier serves, and returns them.
  std::vector<Id> take_reads_before(Id barrier) {
    const auto end = reads_.lower_bound(barrier);
    std::vector<Id> served(reads_.begin(), end);
    reads_.erase(reads_.begin(), end);
    return served;
  }

 private:
  std::set<Id> reads_;
  std::set<Id> barriers_;
};

}  // namespace steward::client
