// Whole simulated runs: a cluster, a workload, a fault plan drawn from the seed, the checker all
// the time; then a liveness phase in which a core of the cluster is well and has to serve its
// clients in time; then everything is healed and must come to rest.
#pragma once

#include <functional>
#include <iosfwd>
#include <optional>

#include "sim/checks/bound.h"
#include "sim/profile.h"
#include "sim/world.h"

namespace steward::sim {

struct RunOptions {
  WorldOptions world;
  Duration duration{20'000'000};  // under load and faults, virtual
  FaultKinds faults;
  bool byzantine = false;    // up to f servers of each site attack from the start, healed or not
  bool reconfigure = false;  // An operator changes the configuration again and again.
  // The seed also draws the load, the limits of the protocols and the mechanisms in use (swarm.h).
  bool vary_load = false;
  bool vary_mechanisms = true;     // false for a seed that shows a fault only without them
  Duration load{5'000'000};        // of the liveness phase, virtual
  std::optional<Duration> bound;   // of the liveness phase; nullopt: progress_bound()
  std::optional<Duration> settle;  // until all rests when all is healed; nullopt: the same
  bool stop_at_violation = false;  // within 50 ms of virtual time
  // Asked every 50 ms of virtual time under faults, for checks of the caller's own.
  std::function<void(World&)> probe;
  Profile profile = Profile::kAny;
  // The run makes these draws of swarm.cc wherever a seed could have made them.
  std::vector<std::string> forced_draws;
  std::optional<std::uint64_t> max_events;  // These two replace the defaults of budget.h.
  std::optional<std::uint64_t> max_bytes;
  bool draws_in_range = false;  // The seed draws no setting or link outside supported_range.h.
  bool is_strict = true;        // A missed bound fails the run even outside that range.
};

struct Latency {
  std::size_t count = 0;
  Duration median{0};
  Duration p99{0};
  Duration max{0};
  Duration mean{0};
};
Latency summarize(std::vector<Duration> latencies);

struct LinkReport {
  SiteId from = 0;
  SiteId to = 0;
  std::uint64_t bytes = 0;
  double bytes_per_update = 0;
};

struct Report {
  std::uint64_t seed = 0;
  std::uint64_t trace_hash = 0;
  std::vector<std::string> violations;
  std::vector<std::string> outside_range;  // It holds the reasons, and is empty for a run inside.
  std::vector<Miss> misses;                // These bounds were missed without failing the run.
  FaultPlan plan;
  std::vector<std::string> byzantine;   // who attacks, and how
  std::vector<std::string> mechanisms;  // that the seed has drawn
  bool has_lying_server = false;        // in a site that is correct as a whole
  bool first_site_lies = false;
  std::uint64_t updates = 0;  // executed
  Sequence sequences = 0;
  std::uint32_t epochs = 0;             // changes that have come into force
  std::uint64_t failed = 0;             // requests that clients gave up
  std::vector<Latency> update_latency;  // by site
  std::vector<Latency> read_latency;
  std::vector<LinkReport> links;
  std::uint64_t damaged = 0;          // messages on their way
  std::uint64_t damaged_refused = 0;  // by the verifier, which TLS does not leave alone
  std::uint64_t messages = 0;
  std::uint64_t events = 0;
  std::uint64_t received_bytes = 0;
  std::vector<Phase> phases;
  std::size_t max_backlog = 0;  // jobs and writes waiting at one server
  std::uint64_t max_queued_events = 0;
  std::size_t max_link_backlog_bytes = 0;
  LostDisks lost_disks;
  std::uint64_t reloads = 0;  // of servers that met damaged records in a step
  Duration longest_wait{0};   // of a client in the liveness phase, and what it may be
  Duration bound{0};
  Duration simulated{0};
  std::vector<std::string> standings;  // of the servers, where something went wrong

  bool passed() const { return violations.empty(); }
};

// What happened in `world` so far.
Report report_of(const World& world);

// The faults of the run that `options` describe.
FaultPlan plan_of(const ClusterConfig& config, const RunOptions& options);

// The faults go on beyond `options.duration` if the plan does.
// Fails for a configuration whose keys cannot be made.
Result<Report> run(const ClusterConfig& config, const RunOptions& options);
Result<Report> run(const ClusterConfig& config, const RunOptions& options, FaultPlan plan);

// As people read it.
void print(const Report& report, std::ostream& out);

}  // namespace steward::sim
