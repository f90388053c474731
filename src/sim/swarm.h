// What a seed draws besides its faults: the load, the limits of the protocols, and which mechanisms
// are in use. Small limits reach in seconds what the usual ones reach in days. Each draw has its
// own random numbers, so that a further one leaves the others as they are.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/faults/deployment.h"
#include "sim/faults/lost_voter.h"
#include "sim/run.h"
#include "sim/workloads/grown_cluster.h"

namespace steward::sim {

struct DrawnRun {
  ClusterConfig config;
  WorldOptions world;
  std::vector<Episode> episodes;                      // besides those of the fault plan
  std::vector<std::string> mechanisms;                // as people read them
  std::optional<ServerId> loses_share = {};           // once everything else is healed
  std::optional<FirstSiteLoss> first_site_loss = {};  // at the very end
  std::optional<SiteId> restorer = {};     // the site of an operator who first restores a snapshot
  std::optional<Random> earlier_use = {};  // what that operator does before the restore
  std::optional<ServerId> misses_changes = {};  // once the cluster has come to rest
  bool misses_renewal = false;                  // likewise
  std::optional<LostVoter> loses_voter = {};    // likewise
  std::optional<Random> initial_damage = {};    // likewise (initial_damage.h)
  bool first_site_lies = false;
  std::vector<Episode> outages = {};        // No other episode ends one of these early.
  Duration extra_time{0};                   // under faults, for a long outage
  std::optional<Random> pace = {};          // The run ends with the phase of checks/pace_bound.h.
  std::optional<Duration> bulk_pause = {};  // It has the load of workloads/bulk_writers.h too.
  std::optional<Duration> burst = {};       // Those writers fill the window once, at this time.
  std::optional<ServerId> misses_installation = {};  // once the cluster has come to rest
  std::vector<ServerId> wiped_in_last_epoch = {};    // likewise
  std::optional<Random> complete_copies = {};        // likewise (restored_cluster.h)
  std::optional<Random> founding = {};    // It precedes the faults (workloads/founding.h).
  std::optional<Random> disaster = {};    // It ends the run (faults/disaster.h).
  std::optional<FaultKinds> family = {};  // A dense run has only these faults.
  std::optional<Random> handovers = {};   // faults/bad_days.h describes these three.
  std::optional<Random> second_failure = {};
  std::optional<Random> broken_link = {};
  Deployment deployment = {};
};

// Chooses a mechanism in one run out of so many. `random` becomes that mechanism's own generator.
bool is_chosen(DrawnRun& run, const RunOptions& options, const std::string& mechanism,
               std::uint64_t one_in, Random& random);

DrawnRun draw_run(const ClusterConfig& config, const RunOptions& options);

}  // namespace steward::sim
