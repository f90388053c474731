// An overload must end with its load, and must not multiply the bytes on the links between sites
// (docs/verification.md#overload).
#pragma once

#include "sim/faults/deployment.h"

namespace steward::sim {

// The phase begins and ends with a healed cluster at rest, and `bound` is the time for coming to
// rest. The links are thin until the cluster has recovered.
void demand_end_of_overload(World& world, const Overrun& overrun, Duration bound);

}  // namespace steward::sim
