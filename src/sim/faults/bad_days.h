// Ordinary bad days: planned stops, moves of the lead, a slow leader site, broken links between
// sites, lost answers to clients, and a second failure after a long outage.
#pragma once

#include "sim/swarm.h"

namespace steward::sim {

void draw_bad_days(DrawnRun& run, const RunOptions& options);
// Servers start late after the upgrade at this time, or are killed again before it has ended.
void draw_troubled_upgrade(DrawnRun& run, const RunOptions& options, Duration at);

// About half of the plan's crashes become planned stops.
void plan_handovers(FaultPlan& plan, Random random);

// Both phases begin and end with a healed cluster at rest, and `bound` is the time for coming to
// rest. Writes must meet the bound of checks/failover_bound.h.

// A server, a site or a quorum is away for minutes. Soon after its return, a leader fails.
void demand_second_failover(World& world, Random random, Duration bound);
// One link between two sites stays broken, in one direction or both. Unless a server is Byzantine,
// the writes of every site must also soon cease to wait for any timeout.
void demand_detour(World& world, Random random, Duration bound);

}  // namespace steward::sim
