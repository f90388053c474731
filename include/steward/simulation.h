// A service of one's own in the simulator: a whole cluster in the calling thread, in virtual time,
// with crashes, lost disks, partitions and liars. Each result is held against an instance that
// never fails, and the pages of all servers against each other; query() is not called. Link to
// steward::sim.
#pragma once

#include "steward/cluster_config.h"
#include "steward/state_machine.h"

namespace steward {

struct Simulation {
  ClusterConfig cluster;                              // its addresses are not used
  NewStateMachine service;                            // the simulator owns what it makes
  std::function<Bytes(std::uint64_t number)> update;  // what clients ask; numbers differ
  std::uint64_t seed = 1;   // the same seed is the same run; with an even one servers lie
  Duration duration = 10s;  // under faults, in virtual time
};

// How many updates were executed. kUnhealthy: the message tells the faults, and what went wrong.
// Where the service does not load its own pages the process may abort, as a server would.
Result<std::uint64_t> simulate(const Simulation& simulation);

}  // namespace steward
