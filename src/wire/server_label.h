// How logs and commands refer to a server.
#pragma once

#include <string>

#include "crypto/fingerprint.h"
#include "steward/cluster_config.h"

namespace steward::wire {

// Returns "amsterdam-3fa9c1d2 (0.2 at 10.1.0.3:7000)", as epochs::Member::label does. `config` and
// `keys` are of one epoch. If that has no such server, the result is only the number.
inline std::string server_label(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                                ServerId id) {
  const auto is_in = [id](const auto& sites) {
    return id.site < sites.size() && id.server < sites[id.site].members();
  };
  if (!is_in(config.sites) || !is_in(keys.sites)) return steward::to_string(id);
  const SiteConfig& site = config.sites[id.site];
  const auto& [host, port] = site.member(id.server);
  const bool is_v6 = host.find(':') != std::string::npos;
  return crypto::server_name(site.name, keys.sites[id.site].member(id.server)) + " (" +
         steward::to_string(id) + " at " + (is_v6 ? "[" + host + "]" : host) + ":" +
         std::to_string(port) + ")";
}

}  // namespace steward::wire
