// What follows the loss of a site in a run: an operator readmits the site if it is in quarantine,
// and the site has to vote again.
#pragma once

#include <map>

#include "sim/world.h"

namespace steward::sim {

// Readmitter is the operator of a cluster with epoch recovery, who watches the servers' status. In
// any other cluster it does nothing. It does not move.
class Readmitter {
 public:
  // `world` must not run after this object is gone.
  explicit Readmitter(World& world);

 private:
  void watch_status();
  bool asks_for_readmission(SiteId site) const;

  World& world_;
  std::map<SiteId, int> reports_;  // So many times in a row has each site asked.
};

// The cluster is healed and at rest. It is a violation, and the result is false, unless every
// correct server of the site votes within the bound. From then on, the operator treats a site that
// had lost its disks like any other.
bool demand_votes_in(World& world, SiteId site, Duration bound);

// The site must then also form a quorum that serves its clients while F other sites are cut off.
void demand_vote_of_site(World& world, SiteId site, Duration bound);

}  // namespace steward::sim
