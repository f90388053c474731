// What follows the loss of a site in a run: an operator does what `steward status` advises, and the
// site has to vote again.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "sim/world.h"

namespace steward::sim {

// Readmitter is the operator who watches the servers' status. It declares a peer or a site gone
// that others await, if that one really cannot answer and no old copy is waiting. It readmits a
// site only if DiskFaults knows a reason, so a run fails if any other site needs that. It does not
// move.
class Readmitter {
 public:
  // `world` must not run after this object is gone.
  explicit Readmitter(World& world);

 private:
  using Statuses = std::map<ServerId, wire::StatusReply>;
  using Awaited = std::pair<SiteId, std::optional<ServerIndex>>;

  void watch_status();
  void end_waits(const Statuses& statuses);
  void readmit_if_advised(SiteId site, const Statuses& statuses);

  World& world_;
  // These two count how many times in a row the status has asked for the command.
  std::map<Awaited, int> waits_;
  std::map<SiteId, int> reports_;
};

// The cluster is healed and at rest. It is a violation, and the result is false, unless every
// correct server of the site votes within the bound. From then on, the operator treats a site that
// had lost its disks like any other.
bool demand_votes_in(World& world, SiteId site, Duration bound);

// The site must then also form a quorum that serves its clients while F other sites are cut off.
void demand_vote_of_site(World& world, SiteId site, Duration bound);

}  // namespace steward::sim
