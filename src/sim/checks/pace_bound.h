// The last phase of a run demands the bound of docs/protocols/pace.md. It has its own small
// updates, so that the load of the run does not matter.
#pragma once

#include "sim/random.h"
#include "sim/world.h"

namespace steward::sim {

// This is the mean latency of a small update on a calm network, if each holder on its path uses
// all of its allowance.
Duration allowance_of_path(const ClusterConfig& config, bool has_byzantine_site);

// The cluster must be healed, at rest and in its first epoch. If no server is faulty, no debt may
// grow. Then the holder of a random role becomes slow, if the cluster tolerates one more fault. It
// is a miss unless the latency in every correct site returns to the allowance of the path.
// Below the cluster version of pace, this does nothing.
void demand_pace(World& world, Random random);

}  // namespace steward::sim
