// For tests: three PBFT sites "a", "b" and "c" of four servers, which all vote and hear each other.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "cli/status/health.h"
#include "cli/status/testing/named_servers.h"
#include "cli/status/testing/server_reports.h"
#include "common/features.h"

namespace steward::cli {

struct ConnectedSites {
  // Another shape has sites "a", "b" and so on, which tolerate as many faults as they can.
  explicit ConnectedSites(std::uint32_t sites = 3, LocalProtocol protocol = LocalProtocol::kPbft,
                          std::uint32_t servers = 4) {
    config.site_faults = (sites - 1) / 2;
    for (std::uint32_t number = 0; number < sites; ++number) {
      SiteConfig& site = config.sites.emplace_back();
      site.name = std::string(1, static_cast<char>('a' + number));
      site.protocol = protocol;
      site.faults = (servers - 1) / (protocol == LocalProtocol::kPbft ? 3 : 2);
      site.servers.resize(servers);
    }
    wire::StatusReply common;
    common.set_rules(kNewestRules);
    common.set_sequence(7);
    statuses = connected_statuses(config, common);
  }

  void stop_site(SiteId site) {
    std::erase_if(statuses, [site](const auto& entry) { return entry.first.site == site; });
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
