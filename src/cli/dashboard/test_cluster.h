// For the tests of the dashboard: clusters, and the statuses of their servers.
#pragma once

#include <string>

#include "cli/dashboard/cluster_view.h"
#include "cli/status/testing/named_servers.h"
#include "cli/status/testing/server_reports.h"

namespace steward::cli::dashboard {

// Sites named a, b, c, … of four PBFT servers each.
inline ClusterConfig pbft_sites(SiteId sites) {
  ClusterConfig config;
  config.site_faults = (sites - 1) / 2;
  for (SiteId id = 0; id < sites; ++id) {
    SiteConfig& site = config.sites.emplace_back();
    site.name = std::string(1, static_cast<char>('a' + id));
    site.servers.resize(4);
  }
  return config;
}

// All servers answer, hear each other, and have executed so many updates.
inline Statuses healthy_statuses(const ClusterConfig& config, std::uint64_t updates = 0) {
  wire::StatusReply common;
  common.set_updates_executed(updates);
  return connected_statuses(config, common);
}

inline void cut_off(Statuses& statuses, SiteId site) {
  for (auto& [id, status] : statuses) {
    for (wire::PeerStatus& peer : *status.mutable_peers()) {
      if ((id.site == site) != (peer.site() == site)) peer.set_hears(false);
    }
  }
}

}  // namespace steward::cli::dashboard
