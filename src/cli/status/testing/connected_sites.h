// For tests: three PBFT sites "a", "b" and "c" of four servers, which all vote and hear each other.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "cli/status/health.h"
#include "cli/status/testing/named_servers.h"
#include "common/features.h"

namespace steward::cli {

struct ConnectedSites {
  ConnectedSites() {
    config.site_faults = 1;
    for (const char* name : {"a", "b", "c"}) {
      config.sites.emplace_back().name = name;
      config.sites.back().servers.resize(4);
    }
    for (std::uint32_t one = 0; one < 12; ++one) {
      wire::StatusReply& status = statuses[{one / 4, one % 4}];
      status.set_rules(kNewestRules);
      status.set_sequence(7);
      for (std::uint32_t other = 0; other < 12; ++other) {
        if (other == one) continue;
        wire::PeerStatus& peer = *status.add_peers();
        peer.set_site(other / 4);
        peer.set_server(other % 4);
        peer.set_hears(true);
      }
    }
  }

  Health health() const { return judge(epoch_of(config), statuses); }
  bool says(const std::string& part) const {
    return std::ranges::any_of(health().problems, [&part](const Problem& problem) {
      return problem.text.find(named(part)) != std::string::npos;
    });
  }

  ClusterConfig config;
  Statuses statuses;
};

}  // namespace steward::cli
