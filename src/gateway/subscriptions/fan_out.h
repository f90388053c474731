// Hands the notices of a gateway's one LogFollower to its subscribers and blocked pops, and bounds
// the memory that the subscribers take together. Everything runs on the one thread of the
// host.
#pragma once

#include <cstddef>
#include <memory>
#include <unordered_map>
#include <vector>

#include "gateway/subscriptions/key_waiters.h"
#include "gateway/subscriptions/log_follower.h"

namespace steward::gateway {

class Subscriber;
struct Shared;

class FanOut {
 public:
  using Handle = LogFollower::Handle;

  // All arguments outlive it, and it outlives all subscriptions.
  FanOut(connect::Backend& backend, Sequence& seen, Shared& shared);
  FanOut(const FanOut&) = delete;
  FanOut& operator=(const FanOut&) = delete;

  // The subscriber is told of the handle until it calls forget(), but never from within a method.
  Handle subscribe(const kv::Topic& topic, Subscriber& subscriber);
  // Returns whether a confirmation will follow, after the last messages.
  bool unsubscribe(Handle handle);
  // It also unsubscribes.
  void forget(Handle handle);

  // How long ago the cluster last confirmed the subscriptions. It is 0 if there are none.
  Duration unconfirmed_for() const;
  // Call it every second. It logs when confirmations stop or resume, and applies the timeout.
  void check_confirmation();

  void pace_by(std::shared_ptr<Turns> turns) { follower_->pace_by(std::move(turns)); }
  WriteBarrier& barrier() { return follower_->barrier(); }
  KeyWaiters& waiters() { return waiters_; }
  std::size_t subscriptions() const { return members_.size(); }
  std::uint64_t position() const { return follower_->position(); }
  bool is_idle() const { return follower_->is_idle(); }

 private:
  struct Member {
    Subscriber* subscriber;
    std::optional<Bytes> pattern;
  };

  void on_answer(const std::vector<LogFollower::Notice>& notices);
  void on_notice(const LogFollower::Notice& notice);
  void deliver(const LogFollower::Notice& notice);
  void drop_slowest();

  Shared& shared_;
  std::unordered_map<Handle, Member> members_;
  std::shared_ptr<LogFollower> follower_;
  KeyWaiters waiters_;
  Instant confirmed_at_;  // as in LogFollower
  // The timeout counts from here, because a subscriber that has waited out an outage is current.
  Instant confirmation_arrived_at_;
  bool is_cut_off_ = false;  // as the log has it
};

}  // namespace steward::gateway
