// What `steward status` says about sites and servers that cannot regain their vote by themselves.
#pragma once

#include <optional>
#include <set>
#include <string>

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

// `voters` are the statuses without those of executors.
Readmissions find_readmissions(const epochs::Epoch& epoch, const Statuses& voters,
                               const Reach& reach);

// Returns the cause and the remedy if servers of the site have entered this epoch in quarantine,
// and too few of their peers run to free them. The answers of other sites may still do so.
std::optional<std::string> why_quarantine_lasts(const epochs::Epoch& epoch, const Statuses& voters,
                                                SiteId site);

}  // namespace steward::cli
