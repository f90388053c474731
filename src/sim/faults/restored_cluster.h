// All machines of a cluster with epoch recovery stop at once, and start with --restored on complete
// copies of their disks (docs/protocols/state-loss.md#complete-copies). The checker is told of no
// loss, so it holds every server to all of its promises.
#pragma once

#include "sim/world.h"

namespace steward::sim {

void restore_all_machines(World& world);             // Virtual time passes meanwhile.
void ask_for_snapshot(World& world, Machine& host);  // The answer goes nowhere.

// Does all that to a healed cluster under load. It is a violation if a server leaves quarantine
// before the last operator has attested, or if the cluster does not serve its clients afterwards.
void demand_revival(World& world, Random random, Duration bound);

}  // namespace steward::sim
