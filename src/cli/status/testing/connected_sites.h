// For tests: three PBFT sites "a", "b" and "c" of four servers, which all vote and hear each other.
#pragma once

#include <algorithm>
#include <string>

#include "cli/status/health.h"
#include "cli/status/testing/named_servers.h"
#include "cli/status/testing/server_reports.h"
#include "common/features.h"

namespace steward::cli {

struct ConnectedSites {
  ConnectedSites() {
    config.site_faults = 1;
    for (const char* name : {"a", "b", "c"}) {
      config.sites.emplace_back().name = name;
      config.sites.back().servers.resize(4);
    }
    wire::StatusReply common;
    common.set_rules(kNewestRules);
    common.set_sequence(7);
    statuses = connected_statuses(config, common);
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
