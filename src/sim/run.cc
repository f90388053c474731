#include "sim/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <ostream>
#include <set>

#include "common/check.h"
#include "sim/checks/liveness.h"
#include "sim/checks/pace_bound.h"
#include "sim/exemptions.h"
#include "sim/faults/initial_damage.h"
#include "sim/faults/lost_site.h"
#include "sim/faults/missed_installation.h"
#include "sim/swarm.h"
#include "sim/workloads/bulk_writers.h"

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
  const bool waits = exemptions::share_loss_waits_for_site(world.chain().current().config,
                                                           lost && lost != server.site);
  if (waits && !demand_votes_in(world, server.site, bound)) return;
  demand_share_recovery(world, server, bound);
}

// A server keeps its disk if its site could not tolerate the loss.
void demand_recovery_in_last_epoch(World& world, const std::vector<ServerId>& wiped,
                                   Duration bound) {
  if (wiped.empty() || world.chain().current().number == 0) return;
  for (const ServerId server : wiped) world.inject(LoseDisk{server, LoseDisk::How::kWiped});
  world.heal();
  (void)world.settle(bound);
}

// What a seed may demand of a cluster that is healed.
void demand_rest(World& world, const DrawnRun& drawn, Duration bound, Duration settle) {
  if (drawn.loses_share) lose_share_within_bounds(world, *drawn.loses_share, bound);
  if (!world.settle(settle)) return;
  const std::optional<SiteId> lost = world.disk_faults().lost_site();
  if (lost && !demand_vote_of_site(world, *lost, bound)) return;
  if (drawn.misses_renewal && !demand_missed_shares(world, bound)) return;
  if (drawn.loses_voter && !demand_stable_checkpoint(world, *drawn.loses_voter, bound)) return;
  if (drawn.misses_installation &&
      !demand_vote_after_installation(world, *drawn.misses_installation, bound)) {
    return;
  }
  if (drawn.initial_damage && !demand_repair_after_change(world, *drawn.initial_damage, bound)) {
    return;
  }
  if (drawn.misses_changes) demand_catching_up(world, *drawn.misses_changes, bound);
  if (!world.checker().violations().empty()) return;
  demand_recovery_in_last_epoch(world, drawn.wiped_in_last_epoch, bound);
  if (drawn.pace) demand_pace(world, *drawn.pace);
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
  std::string line = fmt::format(
      "{} {} view {} of its site (leader {}), local sequence {} committed, {} stable; {} executed, "
      "{} events wait",
      name, status.local_changing() ? "changes to" : "is in", status.local_view(),
      status.local_leader(), status.local_committed(), status.local_stable(), status.sequence(),
      status.queued_events());
  if (status.epoch() > 0) line += fmt::format("; epoch {}", status.epoch());
  if (status.transfer().sequence() > 0) {
    line += fmt::format("; fetches the state of {}", status.transfer().sequence());
  }
  if (machine.is_rotten()) line += "; its stored records are damaged";
  return status.silent().empty() ? line : line + "; " + status.silent();
}

Report report_of(const World& world) {
  Report report;
  report.trace_hash = world.trace_hash();
  report.violations = world.checker().violations();
  report.updates = world.checker().updates_executed();
  report.epochs = world.chain().current().number;
  report.sequences = world.checker().agreed();
  for (const auto& clients : world.client_pool().all_clients()) {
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
  FaultPlan plan = make_fault_plan(config, options.faults, options.duration + drawn.extra_time,
                                   Random(options.world.seed ^ 0xfa017ULL));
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
  std::vector<std::string> byzantine;
  if (options.byzantine) byzantine = world.corruption().corrupt_at_random(drawn.first_site_lies);
  world.faults().schedule(plan);
  Readmitter readmitter(world);
  if (options.reconfigure) world.reconfigurer().draw_changes(true);
  drawn.restorer ? world.client_pool().start_with_restore(*drawn.restorer, drawn.earlier_use)
                 : world.start_clients();
  BulkWriters bulk_writers(world);
  if (drawn.bulk_pause) bulk_writers.start(*drawn.bulk_pause);
  if (drawn.burst) bulk_writers.burst_after(*drawn.burst);
  const auto stopped = [&] {
    return options.stop_at_violation && !world.checker().violations().empty();
  };
  const Duration duration = end_of_faults(plan, options.duration);
  while (world.now() < duration && !stopped()) {
    world.run_for(std::min(kProbeInterval, duration - world.now()));
    if (options.probe) options.probe(world);
  }
  if (options.reconfigure) world.reconfigurer().draw_changes(false);
  const bool changes = exemptions::may_wait_for_change(options.reconfigure, may_readmit(world));
  const Duration bound = options.bound.value_or(
      progress_bound(config, duration) +
      (changes ? progress_bound(world.chain().current().config, duration) : 0s));
  const std::set<ServerId> outside = world.disk_faults().tolerable(
      exemptions::has_room_for_lasting_fault(options.byzantine) ? plan.outside
                                                                : std::set<ServerId>());
  std::optional<Duration> longest_wait;
  if (!stopped()) {
    const Duration fetch = exemptions::time_to_fetch(config, state_bytes(world, drawn));
    const Demand demand{options.load, bound, fairness_allowance(config) + fetch,
                        largest_update(drawn)};
    longest_wait = demand_progress(world, outside, demand);
  }
  // What goes wrong is among the violations.
  if (longest_wait && !stopped()) {
    world.heal();
    demand_rest(world, drawn, bound, options.settle.value_or(bound));
  }
  if (longest_wait && drawn.first_site_loss) {
    demand_rebuilt_first_site(world, *drawn.first_site_loss, bound);
  }
  Report report = report_of(world);
  report.longest_wait = longest_wait.value_or(Duration(0));
  report.bound = bound;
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
  for (const std::string& violation : report.violations) out << "VIOLATION " << violation << '\n';
}

}  // namespace steward::sim
