// A server is down while its PBFT site installs the state of other sites, and a second one fails
// just afterwards. The site's next checkpoint then needs the vote of the first, which cannot
// execute the installation because nobody gives it that state.
#pragma once

#include "sim/world.h"

namespace steward::sim {

// Does that to a cluster at rest. It reports a violation if the remaining servers do not
// serve their clients or if the cluster does not come to rest again.
void demand_vote_after_installation(World& world, ServerId lagging, Duration bound);

}  // namespace steward::sim
