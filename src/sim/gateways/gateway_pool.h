// The gateway of each site, with the writers that use it. It does not move.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>

#include "sim/gateways/redis_writer.h"

namespace steward::sim {

class GatewayPool {
 public:
  static constexpr int kWritersOfSite = 3;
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

  GatewayProcess& at(SiteId site) { return processes_.at(site); }
  bool is_idle() const { return std::ranges::none_of(processes_, &GatewayProcess::is_running); }

 private:
  const Environment& env_;
  Random random_;
  const bool has_writers_;
  SharedCounts counts_;
  std::deque<GatewayProcess> processes_;
  std::deque<RedisWriter> writers_;
};

}  // namespace steward::sim
