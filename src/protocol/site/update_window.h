// How much of its clients' updates a leader has under way: proposed, and not executed yet
// (docs/protocols/clients.md#large-messages). What is under way cannot be overtaken, so the rest
// stays in the leader's queues, where it can. Each client has a little room of its own; beyond it
// all share one window. Nothing is held back for longer than `patience`, since others would suspect
// the leader.
//
// No replicated state, and no promise. Not thread-safe.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "common/bytes.h"
#include "common/time.h"
#include "protocol/site/application.h"

namespace steward::site {

class UpdateWindow {
 public:
  static constexpr std::size_t kOwnBytes = 16 << 10;
  // So far into a client's queue a leader looks for an update that has room.
  static constexpr std::size_t kLookAhead = 32;

  UpdateWindow(std::size_t shared_bytes, Duration patience)
      : most_shared_(shared_bytes), limit_(shared_bytes), patience_(patience) {}

  // May it be proposed now? Then it is under way until it is forgotten.
  bool take(const UpdateKey& key, std::size_t bytes);
  void forget(const UpdateKey& key);
  void forget_if(const std::function<bool(const UpdateKey&)>& gone);
  void new_leader();  // nothing is under way, and nothing has been held back
  void pass(Duration time) { now_ += time; }

  // A follower counts each update that the leader has proposed, so that its window fills like the
  // leader's. The answer errs towards true, because the leader is some batches ahead.
  void count(const UpdateKey& key, std::size_t bytes);
  bool may_lack_room(const Bytes& client, std::size_t bytes) const;

  // Until the next call, `clients` have no room at all, and `liable` may have none at the leader.
  void rest(std::set<Bytes> clients, std::set<Bytes> liable = {}) {
    resting_ = std::move(clients);
    liable_ = std::move(liable);
  }
  bool rests(const Bytes& client) const { return resting_.contains(client); }
  bool may_rest(const Bytes& client) const { return rests(client) || liable_.contains(client); }
  // Until the next call, the shared window is full at this size, unless it is smaller anyway.
  void limit_to(std::size_t bytes) { limit_ = std::min(bytes, most_shared_); }
  void close_shared(bool closed) { closed_ = closed; }
  // While a brake is engaged, the leader closes the shared window at moments that followers do not
  // know exactly.
  void brake(bool is_engaged, bool holds) {
    is_braked_ = is_engaged;
    brake_holds_ = holds;
  }

  bool is_shared_closed() const { return closed_; }
  bool holds_back() const { return !held_since_.empty(); }
  std::size_t most_shared_bytes() const { return most_shared_; }
  std::size_t shared_bytes() const { return shared_; }

 private:
  struct Taken {
    std::size_t bytes = 0;
    bool own = false;
  };

  const std::size_t most_shared_;
  std::size_t limit_;
  const Duration patience_;
  Duration now_{0};
  bool closed_ = false;
  bool is_braked_ = false;
  bool brake_holds_ = false;
  std::set<Bytes> resting_;
  std::set<Bytes> liable_;
  std::map<UpdateKey, Duration> held_since_;
  std::map<UpdateKey, Taken> taken_;
  std::map<Bytes, std::size_t> own_;  // bytes, by client
  std::size_t shared_ = 0;
};

}  // namespace steward::site
