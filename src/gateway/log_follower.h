// Runs a kv::Follower against a backend, for a gateway or for one watch of the library. Everything
// runs on the one thread of the io_context. Make it with make_shared. Requests that are under way
// when it ends have no effect.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "client/connect/backend.h"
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

  // These are as in kv::Follower. The calls of one event share a registration.
  Handle subscribe(const kv::Topic& topic);
  bool unsubscribe(Handle handle);
  bool drain(Handle handle);
  std::uint64_t position() const { return follower_.position(); }
  bool is_idle() const { return follower_.is_idle(); }

 private:
  void advance_soon();
  void advance();
  void send_after_pause(kv::Follower::Request request);
  void send(kv::Follower::Request request);
  void schedule_renewal();

  boost::asio::io_context& context_;
  connect::Backend& backend_;
  Sequence& seen_;
  const Listener listener_;
  kv::Follower follower_;
  boost::asio::steady_timer renewal_;
  bool will_advance_ = false;
  bool will_renew_ = false;
};

}  // namespace steward::gateway
