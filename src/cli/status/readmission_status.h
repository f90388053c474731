// What `steward status` says about sites and servers that cannot regain their vote by themselves.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/client/witnesses.h"
#include "cli/status/reach.h"

namespace steward::cli {

struct Readmissions {
  std::set<SiteId> sites;             // for which `steward cluster readmit` is the remedy
  std::vector<std::string> problems;  // Each line ends with its remedy.
};

// `voters` are the statuses without those of executors.
Readmissions find_readmissions(const ClusterConfig& config, const Statuses& voters,
                               const Reach& reach);

}  // namespace steward::cli
