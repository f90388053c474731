// The load and the limits that every seed draws, whichever mechanisms it uses (swarm.h).
#pragma once

#include <cstdint>

#include "sim/run.h"

namespace steward::sim {

// Estimates the messages for one update, as a multiple of those in a site of four servers.
std::int64_t weight_of_update(const ClusterConfig& config);

// Users ask less often in a cluster with a higher weight, so that all runs take about as long.
WorldOptions with_drawn_load(const ClusterConfig& config, const RunOptions& options);

// Most runs get short windows, short timeouts and longer latencies, so that checkpoints, snapshots
// and view changes are frequent and meet unfinished work.
ClusterConfig with_drawn_limits(ClusterConfig config, const RunOptions& options);

}  // namespace steward::sim
