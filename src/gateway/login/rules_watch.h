// Keeps a gateway's copy of the access rules current. Everything runs on the one thread of the
// host. Make it with make_shared. Requests that are under way when it ends have no effect.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "client/connect/backend.h"
#include "gateway/host.h"
#include "gateway/login/permissions.h"

namespace steward::gateway {

class RulesWatch : public std::enable_shared_from_this<RulesWatch> {
 public:
  // All references outlive it. It raises `seen`, so that no later read meets older rules.
  RulesWatch(Host& host, connect::Backend& backend, Sequence& seen, Permissions& copy,
             std::function<void()> on_change)
      : host_(host),
        backend_(backend),
        seen_(seen),
        copy_(copy),
        on_change_(std::move(on_change)) {}

  void start();

 private:
  using Step = void (RulesWatch::*)(const connect::Answer&);

  connect::Backend::Callback then(Step step);
  void await();
  void await_after_pause();
  void on_signal(const connect::Answer& answer);
  void on_rules(const connect::Answer& answer);

  Host& host_;
  connect::Backend& backend_;
  Sequence& seen_;
  Permissions& copy_;
  const std::function<void()> on_change_;
  Host::Timer pause_;
  std::uint64_t newest_version_ = 0;  // that a signal has named
};

}  // namespace steward::gateway
