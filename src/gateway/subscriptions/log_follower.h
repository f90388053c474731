// Runs a kv::Follower against a backend, for a gateway or for the library's watches. Everything
// runs on the one thread of the host. Make it with make_shared. Requests that are under way
// when it ends have no effect.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "client/connect/backend.h"
#include "gateway/subscriptions/write_barrier.h"
#include "gateway/turns.h"
#include "service/exchange/follower.h"

namespace steward::gateway {

class LogFollower : public std::enable_shared_from_this<LogFollower> {
 public:
  using Handle = kv::Follower::Handle;
  using Notice = kv::Follower::Notice;
  // It is called after each answer, even without notices, and never from within a method. It may
  // call any method.
  using Listener = std::function<void(std::vector<Notice>)>;

  // `host`, `backend` and `seen` outlive it. It raises `seen` before it calls the listener, so
  // that a read after a message sees the write that has caused it.
  LogFollower(Host& host, connect::Backend& backend, Sequence& seen, Listener listener,
              std::optional<std::uint64_t> resumes_at = std::nullopt);

  // Pages of the log, and the further turns of a large one, then wait in the queue in which
  // subscribers write. A burst thus stays in the log, and does not fill the gateway's memory. A
  // subscriber whose socket is full is not in that queue, and so delays nobody.
  void pace_by(std::shared_ptr<Turns> turns) { turns_ = std::move(turns); }

  // These are as in kv::Follower. The calls of one event share a registration.
  Handle subscribe(const kv::Topic& topic);
  bool unsubscribe(Handle handle);
  bool drain(Handle handle);
  bool suspend(Handle handle);
  std::uint64_t position() const { return follower_.position(); }
  bool is_idle() const { return follower_.is_idle(); }

  // When the latest registration or renewal that the cluster has answered was first sent. It is
  // meaningful once a handle is subscribed.
  Instant confirmed_at() const { return confirmed_at_; }
  // It follows the registrations. The caller notes there the changes that writes have to wait for.
  WriteBarrier& barrier() { return barrier_; }

 private:
  void advance_soon();
  void advance();
  void send_after_pause(kv::Follower::Request request);
  void send(kv::Follower::Request request);
  void on_answer(kv::Follower::Request::Kind kind, Result<connect::Answer> answer);
  void schedule_renewal();
  void schedule_turn();

  Host& host_;
  connect::Backend& backend_;
  Sequence& seen_;
  const Listener listener_;
  kv::Follower follower_;
  WriteBarrier barrier_;
  std::uint64_t last_sent_ = 0;  // the registration of the last update
  Host::Timer renewal_;
  std::list<Host::Timer> pauses_;
  std::shared_ptr<Turns> turns_ = std::make_shared<Turns>(host_);
  Instant begun_at_;  // of the follower's last_begun()
  Instant confirmed_at_;
  bool will_advance_ = false;
  bool awaits_turn_ = false;
};

}  // namespace steward::gateway
