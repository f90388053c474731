// A budget limits the work of a run, so that a stall under load ends with a verdict before it
// exhausts the machine. It counts events and bytes, which are the same on every machine.
#pragma once

#include <cstdint>
#include <functional>

#include "sim/run.h"

namespace steward::sim {

struct Budget {
  std::uint64_t events = 0;
  std::uint64_t bytes = 0;  // These are the bytes that servers have received.
  // The simulated disks together may hold so much. A run keeps each byte of its records twice.
  std::uint64_t stored_bytes = UINT64_MAX;
  bool is_firm = true;  // A limit that the caller has named is never exceeded.
};

// Unless the options name a limit, it grows with the cluster, the duration and the clients.
Budget budget_of(const ClusterConfig& config, const RunOptions& options);

// Calls `phases`, which runs the world. If the budget runs out, this function abandons them between
// two events, and reports a violation that names the phase and the oldest waiting request. The
// world may then be examined, but must not run again. If the budget is not firm and misses are
// excused, it first ends the load, and allows half as much again for the recovery.
void run_within(const Budget& budget, World& world, const std::function<void()>& phases);

}  // namespace steward::sim
