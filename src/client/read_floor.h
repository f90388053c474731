// How far the servers of a site had come when a client process began. Its reads are answered from
// no older state, so that a server that lags does not hide the writes of the process before it
// (docs/protocols/clients.md). Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "client/answers.h"
#include "common/ids.h"

namespace steward::client {

class ReadFloor {
 public:
  // `is_needed` is false for a process that has no predecessor.
  ReadFloor(std::uint32_t servers, const Thresholds& thresholds, bool is_needed)
      : thresholds_(thresholds), quorum_(std::max(thresholds.quorum, servers / 2 + 1)) {
    if (!is_needed) floor_ = 0;
  }

  const std::optional<Sequence>& sequence() const { return floor_; }
  std::size_t heard() const { return reached_.size(); }

  // A server has answered a probe.
  void hear(ServerIndex server, Sequence sequence) {
    if (floor_) return;
    reached_[server] = sequence;
    if (reached_.size() >= quorum_) settle();
  }

  // Makes do with fewer than a quorum, if one of those who have answered must be correct.
  void settle() {
    if (floor_ || reached_.size() < thresholds_.one_correct) return;
    std::vector<std::uint64_t> claims;
    claims.reserve(reached_.size());
    for (const auto& [server, sequence] : reached_) claims.push_back(sequence);
    floor_ = believe_number(std::move(claims), thresholds_);
  }

 private:
  const Thresholds thresholds_;
  const std::uint32_t quorum_;
  std::map<ServerIndex, Sequence> reached_;
  std::optional<Sequence> floor_;
};

}  // namespace steward::client
