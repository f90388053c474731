// Damages the initial state of a quiet epoch, which has no checkpoint of its own yet.
#pragma once

#include "sim/random.h"
#include "sim/world.h"

namespace steward::sim {

// Writes some values into a cluster at rest, and has the operator make a random change. A bit then
// flips on each correct holder of the state, in one site or in all, and in another value on each.
// A client reads the values, or leaves them to the scrub. It reports a violation unless
// all holders are repaired and the cluster comes to rest within the bound.
void demand_repair_after_change(World& world, Random random, Duration bound);

}  // namespace steward::sim
