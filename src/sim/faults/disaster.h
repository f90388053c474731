// The last phase of some runs: any number of disks in any sites are wiped or replaced by old
// copies, which nobody declares unless no protocol could notice them (sim/exemptions.h). The copies
// may be from an earlier epoch, and servers and sites lag, crash and are cut off meanwhile.
#pragma once

#include "sim/world.h"

namespace steward::sim {

// The cluster is healed and at rest, and a Readmitter watches it. It may stop, but the checker goes
// on comparing all that it executes with its history, and no intact disk may go back. It must
// return, with one readmission for each lost site, if a quorum of sites has kept enough disks or
// gets them back. Failures are violations.
void demand_true_state(World& world, Random random, Duration bound);

}  // namespace steward::sim
