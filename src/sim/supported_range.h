// Says whether a run lies in the supported range (docs/fault-model.md#the-supported-range), in
// which the bounds of checks/bound.h are promised. Nothing else in the simulator decides that.
#pragma once

#include <string>
#include <vector>

#include "protocol/epochs/chain.h"
#include "sim/swarm.h"

namespace steward::sim {

// Each result is a reason why the run lies outside, so there is none for a run inside.
std::vector<std::string> why_outside_range(const DrawnRun& drawn);
// A run also leaves the range, for good, when a change of its `chain` does.
std::vector<std::string> why_outside_range(const DrawnRun& drawn, const epochs::Chain& chain);

}  // namespace steward::sim
