// What the servers' statuses say about the site or server to which an operator moves the lead. The
// functions are pure, and all statuses must be presentable (cli/client/presentable.h).
#pragma once

#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "common/result.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// With `server`, the lead within the site is meant, and otherwise the lead among the sites.
struct LeadTarget {
  SiteId site = 0;
  std::optional<ServerIndex> server = {};

  bool operator==(const LeadTarget&) const = default;
};

// Returns "site east", or "server" and its label.
std::string name_of_target(const epochs::Epoch& epoch, const LeadTarget& target);

// Returns who holds the role that `target` is to get, or nullopt unless a quorum follows one
// holder.
std::optional<LeadTarget> holder_of_role(const epochs::Epoch& epoch, const Statuses& statuses,
                                         const LeadTarget& target);

// The error names the obstacle and its remedy.
Status check_can_lead(const epochs::Epoch& epoch, const Statuses& statuses,
                      const LeadTarget& target);

}  // namespace steward::cli
