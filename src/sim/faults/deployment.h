// What people deploy: cluster files that state no links or wrong ones, links that change, and more
// load than the links can carry.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/transport.h"
#include "sim/run.h"
#include "sim/workloads/overload.h"

namespace steward::sim {

struct DrawnRun;

struct LinkChange {
  Duration at{0};
  LinkConfig links;
};

// The load exceeds what these links can carry.
struct Overrun {
  LinkConfig links;
  HeavyLoad load;
};

struct Deployment {
  std::optional<LinkConfig> true_links = {};  // It is set if the cluster file is wrong about them.
  std::vector<LinkChange> link_changes = {};  // The last one restores the links.
  std::optional<Compression> compression = {};
  std::optional<Random> body_attacks = {};
  std::optional<HeavyLoad> burst = {};  // It begins with the first change of the links.
  std::optional<Overrun> overrun = {};  // The run has the phase of checks/overload_bound.h.
};

// It follows all draws that change the links, and precedes that of the limits of admission.
void draw_deployment(DrawnRun& run, const RunOptions& options);

// With this total, admission accepts one update of the run's bulk writers or heavy writers.
std::size_t room_for_writers(const DrawnRun& run);

// Call it at the start of a run, after any corruption. The result describes the attacks on bodies.
std::vector<std::string> deploy(World& world, const Deployment& deployment);

}  // namespace steward::sim
