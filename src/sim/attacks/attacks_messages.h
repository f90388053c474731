// How servers and executors lie to the followers of the message log.
#pragma once

#include "sim/attacks/adversary.h"

namespace steward::sim {

// It forges, drops, repeats and reorders the deliveries of well-formed pages, and all its servers
// tell the same lie. It also withholds signals, or gives them wrong values.
StrategyPtr mislead_followers();

}  // namespace steward::sim
