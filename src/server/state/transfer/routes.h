// Sends the messages of state transfers and repairs. Those between an executor and another site go
// by way of trusted nodes (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "server/step/outbox.h"
#include "server/step/route.h"

namespace steward::state {

class Routes {
 public:
  // Both outlive it.
  Routes(const ClusterConfig& config, step::Outbox& box) : config_(config), box_(box) {}

  void send(ServerId source, wire::StateRequest request);
  void send(ServerId asker, wire::StateAnswer answer);

  // These two return who has made the message that `from` has brought.
  ServerId take(ServerId from, const wire::StateRequest& request);
  ServerId take(ServerId from, const wire::StateAnswer& answer);

 private:
  struct Attempts {
    std::uint32_t failed = 0;  // It selects the pair of relays.
    bool is_open = false;
  };

  std::uint32_t relays_of(SiteId site) const;
  void send_by(std::uint32_t pair, ServerId source, wire::StateRequest& request);

  const ClusterConfig& config_;
  step::Outbox& box_;
  std::map<ServerId, Attempts> sources_;
  std::map<ServerId, wire::Route> askers_;  // the route of the last request of each
};

}  // namespace steward::state
