#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "common/time.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "wire/signing.h"

namespace steward::ordering {

// What stays the same for as long as an ordering exists. It outlives the ordering and its parts.
struct EpochConfig {
  ClusterConfig cluster;
  ServerId self;
  std::shared_ptr<const crypto::KeyDirectory> keys;
  wire::Domain domain;
  std::uint64_t nonce = 0;  // drawn for this incarnation
  // How much of `refresh_interval` has passed. The process keeps it from one epoch to the next.
  std::shared_ptr<Duration> since_renewal = std::make_shared<Duration>(0);
  bool hears_convicted = false;  // An operator has told this server to ignore nobody.

  const SiteConfig& site() const { return cluster.sites[self.site]; }
  const crypto::SitePublicKeyPtr& site_key() const { return keys->sites[self.site].site; }
  ServerIndex servers_of(SiteId site) const {
    return static_cast<ServerIndex>(cluster.sites[site].servers.size());
  }
  std::vector<ServerId> other_servers() const {
    std::vector<ServerId> all;
    for (SiteId site = 0; site < cluster.sites.size(); ++site) {
      for (ServerIndex server = 0; server < servers_of(site); ++server) {
        if (ServerId{site, server} != self) all.push_back({site, server});
      }
    }
    return all;
  }
};

}  // namespace steward::ordering
