// Measures a simulated cluster in its steady state, under clients that each have one request
// outstanding. The figures are in virtual time, so they do not depend on the machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/run.h"
#include "sim/workloads/overload.h"

namespace steward::sim {

struct MeasureOptions {
  WorldOptions world;
  std::string attack;  // of steady_attack.h; empty: none
  // A measurement lasts this long at least, and until the clients have had so many answers each on
  // average.
  Duration duration{1'000'000};
  std::uint32_t rounds = 3;
  std::optional<LinkConfig> true_links = {};  // They replace those that the cluster file states.
  std::uint32_t processor_slowdown = 1;
};

// Averages for one update. The first four count what the busiest server of the first site does.
struct UpdateCounts {
  double signatures = 0;  // with the server's own key
  double shares = 0;      // of a site's signature, or whole ones in a site that does not run PBFT
  double combinations = 0;
  double verifications = 0;
  double wide_messages = 0;  // between places, those of clients included
  double wide_bytes = 0;
  double messages = 0;      // between servers
  double processor_us = 0;  // of all members of the first site together
};

// Averages over the chains of causes from a request to its answer (event_queue.h). They are counted
// only for a single client, and only for updates that did not wait for the rest of an earlier one.
struct Rounds {
  std::size_t updates = 0;
  double wide = 0;
  double local = 0;
  double relays = 0;
};

struct Measurement {
  Duration measured{0};
  double updates_per_s = 0;
  double reads_per_s = 0;
  Latency updates;
  Latency reads;
  UpdateCounts per_update;
  Rounds rounds;
  // The part of the time for which the busiest one was in use.
  double link_load = 0;
  double processor_load = 0;
  View view_changes = 0;  // since the start: of the leader site, and of all sites' leaders
  std::uint64_t replaced_for_slowness = 0;  // These leaders, links and leader sites lost a role.
  std::vector<std::string> violations;
};

// Fails if the keys cannot be made, or if the cluster does not tolerate the attack.
Result<Measurement> measure(const ClusterConfig& config, const MeasureOptions& options);

struct OverloadMeasurement {
  OverloadReport report;
  View view_changes = 0;  // These three are as in Measurement.
  std::uint64_t replaced_for_slowness = 0;
  std::vector<std::string> violations;
};

// Measures `load` and the recovery from it, in place of a steady state. It fails as measure() does.
Result<OverloadMeasurement> measure_overload(const ClusterConfig& config, MeasureOptions options,
                                             const HeavyLoad& load);

}  // namespace steward::sim
