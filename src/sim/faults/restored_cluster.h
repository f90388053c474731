// All machines of a cluster stop at once, and start on complete copies of their disks, which is an
// ordinary restart. The checker is told of no loss, so it holds every server to all its promises.
#pragma once

#include "sim/world.h"

namespace steward::sim {

void restore_all_machines(World& world);             // Virtual time passes meanwhile.
void ask_for_snapshot(World& world, Machine& host);  // The answer goes nowhere.

// It restores a healed cluster under load. It is a violation unless all correct servers vote again
// without an operator, and the cluster serves its clients.
void demand_restart_on_copies(World& world, Random random, Duration bound);

}  // namespace steward::sim
