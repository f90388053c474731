// The schedules of whole sites that lose their disks while epochs change (docs/verification.md).
// One real server stands for each site. Two properties must hold in every state:
//
// 1. No site runs in an epoch of which it has forgotten a promise.
// 2. If the faults stop and a quorum of sites runs, one readmission ends every quarantine.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "../search.h"

namespace steward::schedules::quarantine {

// Says whom a site has heard from once it has helped to order a batch.
enum class Hearing {
  kComposed,  // It has heard the quorum (ComposedOrdering::has_heard_from).
  kSteward,   // A Proposal counts for all sites (IntegratedOrdering::has_heard_from).
  // This is a planted bug: only votes count, and the last site executes before its Accept leaves.
  kStewardVotesOnly,
};

struct LostSites {
  std::vector<unsigned> sites;  // This is their number in each epoch, and at most five.
  Hearing hearing = Hearing::kComposed;
  unsigned faults = 1;
  // A coarse search begins after the first start, and only sites 0 and 1 have faults. All answers
  // to a question arrive in one move. An epoch has one batch and the final one, whose quorum votes
  // for the end at once.
  bool is_coarse = false;
  // Otherwise a rebuilt site always gets the newest chain file, as docs/recovery.md demands.
  bool loses_chain_files = true;
};

// It adds the ways in which quarantines have ended to `reached`.
Outcome explore(const LostSites& bounds, std::set<std::string>& reached);

}  // namespace steward::schedules::quarantine
