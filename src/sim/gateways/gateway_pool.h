// The gateway of each site, with the writers and the roving users that use them. It does not move.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>

#include "sim/gateways/gateway_mover.h"
#include "sim/gateways/redis_writer.h"
#include "sim/gateways/roving_user.h"

namespace steward::sim {

class GatewayPool {
 public:
  static constexpr int kWritersOfSite = 3;
  static constexpr int kRoversOfSite = 2;
  // A site's client needs room for all that a gateway's scheduler lets through.
  static constexpr std::uint32_t kRequestsOfSite = 1024;

  GatewayPool(const Environment& environment, Random random, bool has_writers)
      : env_(environment), random_(random), has_writers_(has_writers) {}

  void add(SiteClients& clients) {
    GatewayProcess& process = processes_.emplace_back(env_, clients, random_.fork());
    for (int i = 0; has_writers_ && i < kWritersOfSite; ++i) {
      const std::string name = "writer " + std::to_string(writers_.size());
      writers_.emplace_back(process, name, random_.fork(), counts_);
    }
  }

  // No other user has these clients.
  void add_moving(SiteClients& own, SiteClients& scout, Duration patience) {
    add(own);
    movers_.emplace_back(processes_.back(), scout, patience);
    for (int i = 0; i < kRoversOfSite; ++i) {
      rovers_.emplace_back(processes_, "rover " + std::to_string(rovers_.size()), random_.fork());
    }
  }

  GatewayProcess& at(SiteId site) { return processes_.at(site); }
  bool is_idle() const { return std::ranges::none_of(processes_, &GatewayProcess::is_running); }

 private:
  const Environment& env_;
  Random random_;
  const bool has_writers_;
  SharedCounts counts_;
  std::deque<GatewayProcess> processes_;
  std::deque<RedisWriter> writers_;
  std::deque<GatewayMover> movers_;
  std::deque<RovingUser> rovers_;
};

}  // namespace steward::sim
