// How far the servers had come when a client process began. Its reads are answered from
// no older state, so that a server that lags does not hide the writes of the process before it
// (docs/protocols/clients.md). Not thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "client/answers.h"
#include "common/ids.h"

namespace steward::client {

class ReadFloor {
 public:
  // `is_needed` is false for a process that has no predecessor.
  ReadFloor(Trust trust, bool is_needed) : trust_(std::move(trust)) {
    if (!is_needed) floor_ = 0;
  }

  const std::optional<Sequence>& sequence() const { return floor_; }
  std::size_t heard() const { return reached_.size(); }

  void change_servers(Trust trust) {
    trust_ = std::move(trust);
    reached_.clear();
  }

  // A server has answered a probe.
  void hear(ServerIndex server, Sequence sequence) {
    if (floor_) return;
    reached_[server] = sequence;
    if (trust_.are_majority(servers_in(reached_))) settle();
  }

  // Makes do with fewer than a quorum, if one of those who have answered must be correct.
  void settle() {
    if (floor_ || !trust_.include_correct(servers_in(reached_))) return;
    floor_ = believe_number(reached_, trust_);
  }

 private:
  Trust trust_;
  Claims reached_;
  std::optional<Sequence> floor_;
};

}  // namespace steward::client
