// Carries out what client::SiteChoice decides for a simulated gateway, as connect::SiteMover does
// for a real one. Unlike a real scout, this one is the same client each time. It does not move.
#pragma once

#include <cstdint>
#include <optional>

#include "client/site_choice.h"
#include "sim/gateways/gateway_process.h"

namespace steward::sim {

class GatewayMover {
 public:
  // Both references outlive it. No other user has the gateway's client, or the scout.
  GatewayMover(GatewayProcess& gateway, SiteClients& scout, Duration patience);

 private:
  client::SiteChoice new_choice() const;
  void tick();
  void perform(const std::optional<client::SiteChoice::Action>& action);

  GatewayProcess& gateway_;
  SiteClients& own_;
  SiteClients& scout_;
  const std::string home_;
  const Duration patience_;
  client::SiteChoice choice_ = new_choice();
  std::uint64_t incarnation_ = 0;
  std::uint64_t actions_ = 0;
};

}  // namespace steward::sim
