// The liveness phase of a run: a core of servers is well and connected, others are not, and every
// request of the core's clients has to be answered in time, and none much later than most.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>

#include "sim/world.h"

namespace steward::sim {

std::int64_t most_faults(const ClusterConfig& config);  // This is the largest f of any site.

// How long a correct client waits at most while, in each of enough sites, a quorum of servers is
// well and connected, after they were not for `outage`. From the time-outs of the cluster file;
// docs/protocols/agreement.md#liveness-bounds has the derivation.
Duration progress_bound(const ClusterConfig& config, Duration outage);

// How long one may wait who asks when all are well while others are served: as long as it takes to
// notice f leaders of each site on its way that pass over it.
Duration fairness_allowance(const ClusterConfig& config);

// After an excused miss, recovery may take as long as if every timeout had grown to its cap, but at
// most half an hour.
Duration time_for_recovery(const World& world);
// Runs the world until the condition holds. The result is false if it does not within that time.
bool recovers(World& world, const std::function<bool()>& condition);

struct Demand {
  Duration load{0};                            // clients ask for so long
  Duration bound{0};                           // see progress_bound
  Duration allowance{0};                       // see fairness_allowance
  std::size_t update_bytes = 0;                // of the largest updates of the load
  std::function<void()> on_caught_up = [] {};  // It is called once no site needs the load any more.
};

// Heals all servers but those outside, lets clients ask for the load, and on until all that they
// asked in this time has been answered and each site of the core has caught up, and then waits for
// the last answers. Returns how long one
// has waited at most, since it asked or since the healing, whichever was later. Nullopt, and a
// violation, as soon as a client of a site in the core has waited too long, or much longer than
// most, or a site has not caught up within the bound. The shorter bounds of answer_bound.h and
// failover_bound.h apply too. If such a miss is excused, the load ends at once, and the waiting
// clients must be answered in the time for recovery.
std::optional<Duration> demand_progress(World& world, const std::set<ServerId>& outside,
                                        const Demand& demand);

// Restarts a server of a healed cluster with a useless share file. It is a violation if the server
// does not get a share from its peers within the bound.
void demand_share_recovery(World& world, ServerId server, Duration bound);

// Stops the servers of a cluster at rest to which Byzantine peers may send wrong deals, for as long
// as a renewal takes, so that they can complain only after their site has used those deals. Under
// the Steward protocol, the Byzantine servers are then stopped too. It reports a violation
// if they get no share or the cluster does not come to rest in time.
void demand_missed_shares(World& world, Duration bound);

// Gives the operator a fixed time to reach this epoch. Otherwise the phase misses its premise.
void run_until_epoch(World& world, std::uint32_t epoch);

// Stops a server of a cluster at rest while the operator makes two random changes, and restarts it.
// The operator gives up if the cluster cannot change without that server. It is a violation if the
// cluster does not come to rest again within the bound.
void demand_catching_up(World& world, ServerId server, Duration bound);

}  // namespace steward::sim
