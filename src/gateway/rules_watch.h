// Keeps a gateway's copy of the access rules current. Everything runs on the one thread of the
// io_context. Make it with make_shared. Requests that are under way when it ends have no effect.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "client/connect/backend.h"
#include "gateway/permissions.h"

namespace steward::gateway {

class RulesWatch : public std::enable_shared_from_this<RulesWatch> {
 public:
  // All references outlive it. It raises `seen`, so that no later read meets older rules.
  RulesWatch(boost::asio::io_context& context, connect::Backend& backend, Sequence& seen,
             Permissions& copy, std::function<void()> on_change)
      : backend_(backend),
        seen_(seen),
        copy_(copy),
        on_change_(std::move(on_change)),
        pause_(context) {}

  void start();

 private:
  using Step = void (RulesWatch::*)(const connect::Answer&);

  connect::Backend::Callback then(Step step);
  void await();
  void await_after_pause();
  void on_signal(const connect::Answer& answer);
  void on_rules(const connect::Answer& answer);

  connect::Backend& backend_;
  Sequence& seen_;
  Permissions& copy_;
  const std::function<void()> on_change_;
  boost::asio::steady_timer pause_;
  std::uint64_t newest_version_ = 0;  // that a signal has named
};

}  // namespace steward::gateway
