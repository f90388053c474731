// Runs a kv::Follower against a backend, for a gateway or for the library's watches. Everything
// runs on the one thread of the io_context. Make it with make_shared. Requests that are under way
// when it ends have no effect.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "client/connect/backend.h"
#include "gateway/turns.h"
#include "service/messages/follower.h"

namespace steward::gateway {

class LogFollower : public std::enable_shared_from_this<LogFollower> {
 public:
  using Handle = kv::Follower::Handle;
  using Notice = kv::Follower::Notice;
  // It is called after each answer, even without notices, and never from within a method. It may
  // call any method.
  using Listener = std::function<void(std::vector<Notice>)>;

  // `context`, `backend` and `seen` outlive it. It raises `seen` before it calls the listener, so
  // that a read after a message sees the write that has caused it.
  LogFollower(boost::asio::io_context& context, connect::Backend& backend, Sequence& seen,
              Listener listener, std::optional<std::uint64_t> resumes_at = std::nullopt);

  // The further turns of a large page then wait in the queue in which subscribers write, so that
  // their messages do not pile up.
  void pace_by(std::shared_ptr<Turns> turns) { turns_ = std::move(turns); }

  // These are as in kv::Follower. The calls of one event share a registration.
  Handle subscribe(const kv::Topic& topic);
  bool unsubscribe(Handle handle);
  bool drain(Handle handle);
  bool suspend(Handle handle);
  std::uint64_t position() const { return follower_.position(); }
  bool is_idle() const { return follower_.is_idle(); }
  bool shares_watches() const { return follower_.shares_watches(); }

  // When the latest registration or renewal that the cluster has answered was first sent. It is
  // meaningful once a handle is subscribed.
  std::chrono::steady_clock::time_point confirmed_at() const { return confirmed_at_; }

 private:
  void advance_soon();
  void advance();
  void send_after_pause(kv::Follower::Request request);
  void send(kv::Follower::Request request);
  void schedule_renewal();
  void schedule_turn();

  boost::asio::io_context& context_;
  connect::Backend& backend_;
  Sequence& seen_;
  const Listener listener_;
  kv::Follower follower_;
  boost::asio::steady_timer renewal_;
  std::shared_ptr<Turns> turns_ = std::make_shared<Turns>(context_);
  std::chrono::steady_clock::time_point begun_at_;  // of the follower's last_begun()
  std::chrono::steady_clock::time_point confirmed_at_;
  bool will_advance_ = false;
  bool will_renew_ = false;
  bool awaits_turn_ = false;
};

}  // namespace steward::gateway
