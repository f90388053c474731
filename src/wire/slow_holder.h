// The words in which `steward status`, the live page and a server's log report that a holder has
// lost its role for being slow (docs/protocols/pace.md#what-operators-see).
#pragma once

#include <fmt/core.h>

#include <string>

#include "common/ids.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"
#include "wire/server_label.h"

namespace steward::wire {

inline constexpr const char* kRemedyForSlowness =
    "Check the disk, load and network of each machine concerned, and whether it is compromised. A "
    "server that had crashed or stalled can be counted too.";

// The name of a role in JSON and in the labels of metrics. Programs rely on it.
inline const char* to_string(Role role) {
  if (role == ROLE_LEADER) return "leader";
  return role == ROLE_LINK ? "link" : "leader_site";
}

// Returns a sentence without its full stop. The servers of site `reporter` have counted `holder`,
// which must name a site of `config`. Without `keys`, servers have only their numbers.
inline std::string describe_replacement(const ClusterConfig& config, SiteId reporter,
                                        const SlowHolder& holder,
                                        const crypto::KeyDirectory& keys = {}) {
  const std::string& site = config.sites[holder.site()].name;
  const std::string server = server_label(config, keys, {reporter, holder.server()});
  const std::string replaced =
      holder.times() == 1 ? "was replaced once for being slow"
                          : fmt::format("was replaced {} times for being slow", holder.times());
  if (holder.role() == ROLE_LEADER) {
    return fmt::format("leader {} of site {} {}", server, site, replaced);
  }
  if (holder.role() == ROLE_LEADER_SITE) return fmt::format("leader site {} {}", site, replaced);
  return fmt::format("the link from {} in {} to {} in {} {}; either end may be at fault", server,
                     config.sites[reporter].name,
                     server_label(config, keys, {holder.site(), holder.peer()}), site, replaced);
}

}  // namespace steward::wire
