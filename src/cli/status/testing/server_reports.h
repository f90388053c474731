// For tests: the statuses of a healthy cluster, and the ways to put faults into them.
#pragma once

#include <functional>
#include <stdexcept>

#include "cli/status/health.h"

namespace steward::cli {

// Each server reports `common`, and hears every server to which it has a link.
inline Statuses connected_statuses(const ClusterConfig& config, const wire::StatusReply& common) {
  Statuses statuses;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    for (ServerIndex server = 0; server < config.sites[site].members(); ++server) {
      statuses[{site, server}] = common;
    }
  }
  for (auto& [id, status] : statuses) {
    for (const auto& [other, ignored] : statuses) {
      if (other == id || !are_linked(config, id, other)) continue;
      wire::PeerStatus* peer = status.add_peers();
      peer->set_site(other.site);
      peer->set_server(other.server);
      peer->set_hears(true);
    }
  }
  return statuses;
}

inline Statuses all_well(const ClusterConfig& config) {
  wire::StatusReply common;
  common.set_sequence(7);
  common.set_state_digest("same");
  return connected_statuses(config, common);
}

inline wire::PeerStatus& view(Statuses& statuses, ServerId server, ServerId other) {
  for (wire::PeerStatus& peer : *statuses.at(server).mutable_peers()) {
    if (ServerId{peer.site(), peer.server()} == other) return peer;
  }
  throw std::logic_error("it has no such peer");
}

inline void make_deaf(Statuses& statuses, ServerId server, ServerId other) {
  wire::PeerStatus& peer = view(statuses, server, other);
  peer.set_hears(false);
  peer.set_silence_us(12'000'000);
}

// The cut is in both directions.
inline void cut(Statuses& statuses, const std::function<bool(ServerId, ServerId)>& between) {
  for (const auto& [one, status] : statuses) {
    for (const auto& [other, ignored] : statuses) {
      if (one == other || !between(one, other)) continue;
      make_deaf(statuses, one, other);
      make_deaf(statuses, other, one);
    }
  }
}

inline void stand_still(Statuses& statuses, ServerId server) {
  statuses.at(server).set_updates_wait(true);
  statuses.at(server).set_standstill_us(9'000'000);
}

}  // namespace steward::cli
