// What `steward status` says about stores that are not admitted: those of a new cluster, and those
// that cannot regain their votes by themselves. A server's own claim to have lost state is
// believed, because it can withhold its vote anyway. No line advises erasing a disk.
#pragma once

#include <set>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "cli/status/reach.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

struct Readmissions {
  std::set<SiteId> sites;   // for which `steward cluster readmit` is the remedy
  Problems problems;        // Each line ends with its remedy.
  bool is_stopped = false;  // So many sites have lost state that the others are no quorum.
};

// Whether nothing in the answers or the chain shows that the cluster has ever run.
bool awaits_founding(const epochs::Epoch& epoch, const Statuses& statuses);

// Whether the site can vote again only after a readmission. `voters` are the statuses without those
// of executors.
bool has_lost_state(const ClusterConfig& config, const Statuses& voters, SiteId site);

Readmissions find_readmissions(const epochs::Epoch& epoch, const Statuses& statuses,
                               const Reach& reach);

}  // namespace steward::cli
