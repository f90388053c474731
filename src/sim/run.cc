#include "sim/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>
#include <ostream>
#include <set>

#include "common/check.h"
#include "sim/budget.h"
#include "sim/checks/failover_bound.h"
#include "sim/checks/liveness.h"
#include "sim/checks/overload_bound.h"
#include "sim/checks/pace_bound.h"
#include "sim/exemptions.h"
#include "sim/faults/bad_days.h"
#include "sim/faults/disaster.h"
#include "sim/faults/initial_damage.h"
#include "sim/faults/lost_site.h"
#include "sim/faults/missed_installation.h"
#include "sim/faults/restored_cluster.h"
#include "sim/supported_range.h"
#include "sim/swarm.h"
#include "sim/workloads/bulk_writers.h"
#include "sim/workloads/founding.h"

namespace steward::sim {
namespace {

constexpr Duration kProbeInterval{50'000};

std::string text(const Latency& latency) {
  if (latency.count == 0) return "none";
  return fmt::format("{}, median {:.1f} ms, p99 {:.1f} ms, longest {:.1f} ms", latency.count,
                     to_ms(latency.median), to_ms(latency.p99), to_ms(latency.max));
}

std::size_t largest_update(const DrawnRun& drawn) {
  return std::max<std::size_t>(drawn.world.workload.payload_bytes,
                               drawn.bulk_pause ? BulkWriters::kUpdateBytes : 0);
}

bool is_lightly_loaded(const DrawnRun& drawn) {
  constexpr Duration kLightPause = 60ms;
  constexpr std::size_t kSmallValueBytes = 2 << 10;
  return largest_update(drawn) <= kSmallValueBytes && !drawn.burst && !drawn.deployment.burst &&
         drawn.world.bad_client_bytes == 0 && drawn.world.workload.think >= kLightPause;
}

// Users overwrite their own keys, so only the history and the bulk writers make a state large.
std::uint64_t state_bytes(const World& world, const DrawnRun& drawn) {
  if (drawn.config.accountability.enabled ||
      world.chain().current().config.accountability.enabled) {
    const std::uint64_t burst = BulkWriters::kBurstUpdates * BulkWriters::kBurstUpdateBytes;
    return world.checker().updates_executed() * largest_update(drawn) + (drawn.burst ? burst : 0);
  }
  return drawn.bulk_pause ? BulkWriters::kKeys * BulkWriters::kValueBytes : 0;
}

// The end of another cut of the same site would end this one too.
void add_outage(const Episode& outage, FaultPlan& plan) {
  if (const auto* cut = std::get_if<CutSite>(&outage.fault)) {
    std::erase_if(plan.episodes, [&](const Episode& other) {
      const auto* same = std::get_if<CutSite>(&other.fault);
      return same != nullptr && same->site == cut->site && !other.kept &&
             other.until >= outage.from && other.until < outage.until;
    });
  }
  plan.episodes.push_back(outage);
}

Duration end_of_faults(const FaultPlan& plan, Duration least) {
  for (const Episode& one : plan.episodes) least = std::max(least, one.kept ? one.from : one.until);
  return least;
}

bool may_readmit(const World& world) {
  for (SiteId site = 0; site < world.config().sites.size(); ++site) {
    if (world.disk_faults().may_need_readmission(site)) return true;
  }
  return false;
}

void lose_share_within_bounds(World& world, ServerId server, Duration bound) {
  const std::optional<SiteId> lost = world.disk_faults().lost_site();
  const bool waits =
      exemptions::share_loss_waits_for_site(world.chain().current().config, lost.has_value());
  if (waits && !demand_votes_in(world, server.site, bound)) return;
  demand_share_recovery(world, server, bound);
}

// A server keeps its disk if its site could not tolerate the loss.
void demand_recovery_in_last_epoch(World& world, const std::vector<ServerId>& wiped,
                                   Duration bound) {
  if (world.chain().current().number == 0) return world.miss_premise();
  const auto before = world.disk_faults().lost_disks().wiped;
  for (const ServerId server : wiped) world.inject(LoseDisk{server, LoseDisk::How::kWiped});
  if (world.disk_faults().lost_disks().wiped == before) world.miss_premise();
  world.heal();
  (void)world.settle(bound);
}

// No phase begins after a violation.
bool may_begin(World& world, const char* phase) {
  if (!world.checker().violations().empty()) return false;
  world.begin_phase(phase);
  return true;
}

void demand_good_days(World& world, const DrawnRun& drawn, Duration bound) {
  if (drawn.deployment.overrun && may_begin(world, "overload")) {
    demand_end_of_overload(world, *drawn.deployment.overrun, bound);
  }
  if (drawn.broken_link && may_begin(world, "broken link")) {
    demand_detour(world, *drawn.broken_link, bound);
  }
  if (drawn.second_failure && may_begin(world, "second failure")) {
    demand_second_failover(world, *drawn.second_failure, bound);
  }
  if (exemptions::owes_quick_failover(Rules(drawn.world.rules)) && may_begin(world, "votes")) {
    demand_all_votes(world);
  }
}

// What a seed may demand of a cluster that is healed.
void demand_rest(World& world, const DrawnRun& drawn, Duration bound, Duration settle) {
  const auto begins = [&world](const char* phase) { return may_begin(world, phase); };
  world.heal();
  if (drawn.loses_share && begins("lost key share")) {
    lose_share_within_bounds(world, *drawn.loses_share, bound);
  }
  if (begins("rest")) world.settle(settle);
  const std::optional<SiteId> lost = world.disk_faults().lost_site();
  if (lost && begins("lost site votes")) demand_vote_of_site(world, *lost, bound);
  if (drawn.misses_renewal && begins("missed renewal")) demand_missed_shares(world, bound);
  if (drawn.loses_voter && begins("lost checkpoint voter")) {
    demand_stable_checkpoint(world, *drawn.loses_voter, bound);
  }
  if (drawn.misses_installation && begins("missed installation")) {
    demand_vote_after_installation(world, *drawn.misses_installation, bound);
  }
  if (drawn.initial_damage && begins("damaged initial state")) {
    demand_repair_after_change(world, *drawn.initial_damage, bound);
  }
  if (drawn.complete_copies && begins("restored cluster")) {
    demand_restart_on_copies(world, *drawn.complete_copies, bound);
  }
  if (drawn.misses_changes && begins("missed changes")) {
    demand_catching_up(world, *drawn.misses_changes, bound);
  }
  if (!drawn.wiped_in_last_epoch.empty() && begins("wiped in the last epoch")) {
    demand_recovery_in_last_epoch(world, drawn.wiped_in_last_epoch, bound);
  }
  demand_good_days(world, drawn, bound);
  if (drawn.pace && begins("pace")) demand_pace(world, *drawn.pace);
  if (drawn.first_site_loss && begins("rebuilt first site")) {
    demand_rebuilt_first_site(world, *drawn.first_site_loss, bound);
  }
  if (!drawn.disaster || !begins("lost disks")) return;
  // This phase begins with the votes of all, which one that left alone under old rules never gives.
  if (is_any_left_behind(world)) return world.miss_premise();
  demand_true_state(world, *drawn.disaster, bound);
}

// Returns false if the run has stopped at a violation.
bool run_under_faults(World& world, const RunOptions& options, Duration duration) {
  for (const Duration end = world.now() + duration; world.now() < end;) {
    world.run_for(std::min(kProbeInterval, end - world.now()));
    if (options.probe) options.probe(world);
    if (options.stop_at_violation && !world.checker().violations().empty()) return false;
  }
  if (options.reconfigure) world.reconfigurer().draw_changes(false);
  return true;
}

}  // namespace

Latency summarize(std::vector<Duration> latencies) {
  if (latencies.empty()) return {};
  std::sort(latencies.begin(), latencies.end());
  const auto at = [&latencies](std::size_t percent) {
    return latencies[(latencies.size() - 1) * percent / 100];
  };
  const Duration sum = std::accumulate(latencies.begin(), latencies.end(), Duration(0));
  return {latencies.size(), at(50), at(99), latencies.back(), sum / std::ssize(latencies)};
}

// Where a server stands, in one line.
std::string standing(ServerId id, Machine& machine) {
  const std::string name = "server " + to_string(id);
  if (!machine.running()) return name + " is down";
  const wire::StatusReply status = machine.server().status();
  std::string line =
      fmt::format("{} {}; local sequence {} committed, {} stable; {} executed, {} events wait",
                  name, roles_in(status), status.local_committed(), status.local_stable(),
                  status.sequence(), status.queued_events());
  if (machine.is_rotten()) line += "; its stored records are damaged";
  return line;
}

Report report_of(const World& world) {
  Report report;
  report.trace_hash = world.trace_hash();
  report.violations = world.checker().violations();
  report.misses = world.checker().misses();
  report.updates = world.checker().updates_executed();
  report.epochs = world.chain().current().number;
  report.sequences = world.checker().agreed();
  for (const auto& clients : world.client_pool().all_clients()) {
    if (report.update_latency.size() == world.config().sites.size()) break;  // Gateways' follow.
    report.failed += clients->failed();
    report.update_latency.push_back(summarize(clients->update_latencies()));
    report.read_latency.push_back(summarize(clients->read_latencies()));
  }
  for (const auto& [link, bytes] : world.network().wide_bytes()) {
    const double per_update = static_cast<double>(bytes) /
                              static_cast<double>(std::max<std::uint64_t>(report.updates, 1));
    report.links.push_back({link.first, link.second, bytes, per_update});
  }
  report.damaged = world.network().damaged();
  for (const auto& [id, machine] : world.machines()) {
    report.damaged_refused += machine->damaged_refused();
    report.reloads += machine->reloads();
    if (world.checker().distrusts(id) && !world.corruption().is_byzantine(id.site))
      report.has_lying_server = true;
  }
  report.first_site_lies = world.corruption().is_byzantine(0);
  report.messages = world.network().delivered();
  report.events = world.events().executed();
  report.received_bytes = world.received_bytes();
  report.phases = world.phases();
  report.max_backlog = world.cluster().max_backlog();
  report.lost_disks = world.disk_faults().lost_disks();
  report.max_queued_events = world.cluster().max_queued_events();
  report.max_link_backlog_bytes = world.network().max_backlog_bytes();
  report.simulated = world.now();
  if (report.passed()) return report;
  for (const epochs::Member& member : world.chain().current().members()) {
    report.standings.push_back(standing(member.id, world.cluster().host(member.key)));
  }
  return report;
}

FaultPlan plan_of(const ClusterConfig& config, const RunOptions& options) {
  const DrawnRun drawn = draw_run(config, options);
  // Apart from the world's own numbers, so that a run without faults is the same run otherwise.
  const Random random(options.world.seed ^ 0xfa017ULL);
  if (drawn.family) return make_dense_fault_plan(config, *drawn.family, options.duration, random);
  FaultPlan plan =
      make_fault_plan(config, options.faults, options.duration + drawn.extra_time, random);
  if (drawn.handovers) plan_handovers(plan, *drawn.handovers);
  for (const Episode& episode : drawn.episodes) plan.episodes.push_back(episode);
  for (const Episode& outage : drawn.outages) add_outage(outage, plan);
  std::ranges::stable_sort(plan.episodes, {}, &Episode::from);
  for (const Episode& episode : plan.episodes) STEWARD_CHECK(episode.from <= episode.until);
  return plan;
}

Result<Report> run(const ClusterConfig& config, const RunOptions& options) {
  return run(config, options, plan_of(config, options));
}

Result<Report> run(const ClusterConfig& config, const RunOptions& options, FaultPlan plan) {
  DrawnRun drawn = draw_run(config, options);
  auto made = World::make(drawn.config, drawn.world);
  if (!made) return made.error();
  World& world = **made;
  world.checker().effects().bound_volume();
  world.checker().excuse_misses_if(
      [&] { return !options.is_strict && !why_outside_range(drawn, world.chain()).empty(); });
  // Time and bytes are promised over TCP. Safety must hold whatever becomes of a frame.
  if (why_outside_range(drawn).empty()) world.network().use_connections();
  world.set_light_load(is_lightly_loaded(drawn));
  Readmitter readmitter(world);
  std::optional<Founders> founders;
  if (drawn.founding) {
    world.begin_phase("founding");
    founders.emplace(world, *drawn.founding).found();
    world.begin_phase("faults");
  }
  std::vector<std::string> byzantine;
  if (options.byzantine) byzantine = world.corruption().corrupt_at_random(drawn.first_site_lies);
  for (const std::string& line : deploy(world, drawn.deployment)) byzantine.push_back(line);
  world.faults().schedule(plan);
  if (options.reconfigure) world.reconfigurer().draw_changes(true);
  drawn.restorer ? world.client_pool().start_with_restore(*drawn.restorer, drawn.earlier_use)
                 : world.start_clients();
  BulkWriters bulk_writers(world);
  if (drawn.bulk_pause) bulk_writers.start(*drawn.bulk_pause);
  if (drawn.burst) bulk_writers.burst_after(*drawn.burst);
  Duration bound{0};
  std::optional<Duration> longest_wait;
  run_within(budget_of(config, options), world, [&] {
    const Duration duration = end_of_faults(plan, options.duration);
    if (!world.checker().violations().empty() || !run_under_faults(world, options, duration))
      return;
    const bool changes = exemptions::may_wait_for_change(options.reconfigure, may_readmit(world));
    bound = options.bound.value_or(
        progress_bound(config, duration) +
        (changes ? progress_bound(world.chain().current().config, duration) : 0s));
    const std::set<ServerId> outside = world.disk_faults().tolerable(
        exemptions::has_room_for_lasting_fault(options.byzantine) ? plan.outside
                                                                  : std::set<ServerId>());
    const Duration fetch = exemptions::time_to_fetch(config, state_bytes(world, drawn));
    const Demand demand{final_load(options.profile, options.load), bound,
                        fairness_allowance(config) + fetch, largest_update(drawn),
                        [&] { bulk_writers.limit_volume(); }};
    world.begin_phase("progress");
    longest_wait = demand_progress(world, outside, demand);
    if (longest_wait) demand_rest(world, drawn, bound, options.settle.value_or(bound));
  });
  Report report = report_of(world);
  report.longest_wait = longest_wait.value_or(Duration(0));
  report.bound = bound;
  report.outside_range = why_outside_range(drawn, world.chain());
  report.seed = options.world.seed;
  report.plan = std::move(plan);
  report.byzantine = std::move(byzantine);
  report.mechanisms = std::move(drawn.mechanisms);
  return report;
}

void print(const Report& report, std::ostream& out) {
  const double seconds = static_cast<double>(report.simulated.count()) / 1e6;
  out << fmt::format("seed {}: trace {:016x}, {:.1f} simulated seconds, {} messages, {} events\n",
                     report.seed, report.trace_hash, seconds, report.messages, report.events);
  for (const std::string& line : report.mechanisms) out << "  drawn: " << line << '\n';
  for (const std::string& line : report.byzantine) out << "  " << line << '\n';
  for (const Episode& episode : report.plan.episodes) out << to_string(episode) << '\n';
  for (const Phase& phase : report.phases) {
    out << fmt::format("phase '{}' from {:.1f} s{}\n", phase.name, to_ms(phase.begun) / 1e3,
                       phase.has_missed_premise ? " has missed its premise" : "");
    for (const std::string& line : phase.notes) out << "  " << line << '\n';
  }
  out << fmt::format("{} updates in {} batches, {} requests given up\n", report.updates,
                     report.sequences, report.failed);
  if (report.epochs > 0) out << report.epochs << " changes of the configuration\n";
  for (std::size_t site = 0; site < report.update_latency.size(); ++site) {
    out << fmt::format("site {}: updates {}\n        reads {}\n", site,
                       text(report.update_latency[site]), text(report.read_latency[site]));
  }
  for (const LinkReport& link : report.links) {
    out << fmt::format("link {} to {}: {} bytes, {:.0f} for each update\n", link.from, link.to,
                       link.bytes, link.bytes_per_update);
  }
  out << fmt::format("longest wait with enough servers well: {:.1f} s, allowed are {:.0f} s\n",
                     to_ms(report.longest_wait) / 1e3, to_ms(report.bound) / 1e3);
  out << fmt::format("most that waited: {} jobs at a server, {} events, {} bytes on a link\n",
                     report.max_backlog, report.max_queued_events, report.max_link_backlog_bytes);
  if (report.damaged > 0) {
    out << fmt::format("{} messages damaged on their way, {} of them refused by the verifier\n",
                       report.damaged, report.damaged_refused);
  }
  const LostDisks& lost = report.lost_disks;
  if (lost.wiped + lost.damaged + lost.rolled_back > 0) {
    out << fmt::format("disks lost: {} wiped, {} damaged, {} rolled back\n", lost.wiped,
                       lost.damaged, lost.rolled_back);
  }
  if (lost.rotted > 0) {
    out << fmt::format("records damaged {} times, {} steps abandoned for it\n", lost.rotted,
                       report.reloads);
  }
  for (const std::string& line : report.standings) out << line << '\n';
  if (report.outside_range.empty()) {
    out << "inside the supported range\n";
  } else {
    out << fmt::format("outside the supported range: {}\n", fmt::join(report.outside_range, ", "));
  }
  for (const Miss& miss : report.misses) out << "MISSED " << miss.what << '\n';
  for (const std::string& violation : report.violations) out << "VIOLATION " << violation << '\n';
}

}  // namespace steward::sim
