#include "sim/faults/bad_days.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <variant>
#include <vector>

#include "common/probe.h"
#include "sim/checks/failover_bound.h"
#include "sim/checks/liveness.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kSyncOfSlowSite = 300ms;
constexpr Duration kShortestAbsence = 40s;
constexpr Duration kLongestAbsence = 160s;
constexpr Duration kLoadOverDetour = 1s;
constexpr Duration kBetweenDetouredWrites = 200ms;
constexpr int kQuickWritesInARow = 3;

std::optional<Random> choose(DrawnRun& run, const RunOptions& options, const std::string& mechanism,
                             std::uint64_t one_in) {
  Random random(0);
  if (!is_chosen(run, options, mechanism, one_in, random)) return std::nullopt;
  return random;
}

SiteId any_site(const ClusterConfig& config, Random& random) {
  return static_cast<SiteId>(random.below(config.sites.size()));
}

ServerId any_voter(const ClusterConfig& config, SiteId site, Random& random) {
  return {site, static_cast<ServerIndex>(random.below(config.sites[site].servers.size()))};
}

std::vector<ServerId> members_in(const ClusterConfig& config, SiteId site) {
  std::vector<ServerId> members;
  members.reserve(config.sites[site].members());
  for (ServerIndex i = 0; i < config.sites[site].members(); ++i) members.push_back({site, i});
  return members;
}

// Most of these cuts have the leader site at one end.
std::vector<Block> draw_broken_link(const ClusterConfig& config, SiteId leader, Random& random) {
  const SiteId one = random.below(2) == 0 ? leader : any_site(config, random);
  const std::size_t sites = config.sites.size();
  const auto other = static_cast<SiteId>((one + 1 + random.below(sites - 1)) % sites);
  const std::uint64_t ways = random.below(3);
  std::vector<Block> blocks;
  if (ways != 0) blocks.push_back({members_in(config, one), members_in(config, other)});
  if (ways != 1) blocks.push_back({members_in(config, other), members_in(config, one)});
  return blocks;
}

void add_moves_of_lead(DrawnRun& run, Duration duration, Random& random) {
  for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
    MoveLead move{any_site(run.config, random)};
    if (run.config.sites.size() == 1 || random.below(2) == 0) {
      move.server = any_voter(run.config, move.site, random).server;
    }
    const Duration at = random.between(Duration(0), duration);
    run.episodes.push_back({at, at, false, move});
  }
}

void add_rolling_restart(DrawnRun& run, Duration duration, Random& random) {
  const std::vector<ServerId> members = members_in(run.config, any_site(run.config, random));
  Duration at = random.between(Duration(0), duration / 2);
  const Duration turn = (duration - at) / std::ssize(members);
  for (const ServerId id : members) {
    run.episodes.push_back({at, at + turn / 2, false, Terminate{id}});
    at += turn;
  }
}

// The first site leads at the start. A timeout usually replaces it before it can resign, so half of
// these runs have the default timeout and disks that are half as slow.
void add_slow_leader_site(DrawnRun& run, Duration duration, Random& random) {
  TimeoutConfig& timeouts = run.config.timeouts;
  const Duration usual = TimeoutConfig().view_change;
  const bool is_patient = Random(random).fork().below(2) == 0 &&
                          std::min(timeouts.fair, timeouts.view_change_cap) >= usual;
  if (is_patient) timeouts.view_change = std::max(timeouts.view_change, usual);
  const Duration sync = is_patient ? kSyncOfSlowSite / 2 : kSyncOfSlowSite;
  const auto times =
      static_cast<std::uint32_t>(sync / std::max<Duration>(run.world.disk.sync, 1us));
  const Duration from = random.between(Duration(0), duration / 5);
  const Duration until = std::max(duration, from + 3 * wide_view_change(run.config));
  for (const ServerId id : members_in(run.config, 0)) {
    run.episodes.push_back({from, until, false, SlowDisk{id, times}});
  }
}

void draw_days_among_sites(DrawnRun& run, const RunOptions& options) {
  if (options.faults.slow_disks) {
    auto random = choose(run, options, "all disks of the leader site are slow", 12);
    if (random) add_slow_leader_site(run, options.duration, *random);
  }
  if (!options.faults.cuts) return;
  if (auto random = choose(run, options, "a link between two sites breaks", 6)) {
    const Duration from = random->between(Duration(0), options.duration / 2);
    for (const Block& block : draw_broken_link(run.config, 0, *random)) {
      run.episodes.push_back({from, options.duration + run.extra_time, false, block});
    }
  }
}

// A read is ordered only after its queries have failed, so the loss has to last some seconds. Users
// wait for each answer, so it leaves about half of the run to their usual load.
void add_loss_of_answers(DrawnRun& run, Duration duration, const Fault& fault, Random& random) {
  const Duration from = random.between(Duration(0), duration / 4);
  const Duration length = random.between(duration * 2 / 5, duration * 3 / 5);
  run.episodes.push_back({from, from + length, false, fault});
  // Servers say that a result is gone only to a process with an origin. Every real process has one,
  // but a simulated one has it only if it shares its key.
  if (exemptions::is_drawn_under(Rules(run.world.rules), Feature::kSessionOwners)) {
    run.world.workload.processes = std::max(run.world.workload.processes, 2U);
  }
}

void draw_lost_answers(DrawnRun& run, const RunOptions& options) {
  if (auto random = choose(run, options, "answers to reads are lost", 8)) {
    const std::uint32_t percent = random->below(4) == 0 ? 70 : 100;
    add_loss_of_answers(run, options.duration, DropAnswers{percent}, *random);
  }
  if (auto random = choose(run, options, "servers reset their clients' connections", 8)) {
    const auto percent = static_cast<std::uint32_t>(5 + random->below(60));
    add_loss_of_answers(run, options.duration, ResetConnections{percent}, *random);
  }
}

void inject_noted(World& world, const Fault& fault) {
  world.note(fmt::format("{:.1f} s: {}", to_ms(world.now()) / 1e3, to_string(fault)));
  world.inject(fault);
}

wire::StatusReply status_of_site(World& world, SiteId site) {
  for (const ServerId id : members_in(world.config(), site)) {
    Machine& host = world.machine(id);
    if (host.running() && !world.checker().distrusts(id)) return host.server().status();
  }
  return {};
}

void begin_absence(World& world, SiteId site, Random& random) {
  const ClusterConfig& config = world.config();
  const std::vector<ServerId> members = members_in(config, site);
  const std::uint64_t kind = random.below(config.sites.size() > 1 ? 6 : 2);
  if (kind == 0) {
    const ServerId server = any_voter(config, site, random);
    inject_noted(world, Block{{server}, members});
    inject_noted(world, Block{members, {server}});
  } else if (kind == 1) {
    inject_noted(world, Block{members, members});
  } else if (kind == 2) {
    for (const ServerId id : members) inject_noted(world, Crash{id});
  } else if (kind == 3) {
    for (const SiteId each : sites_with_clients(world)) inject_noted(world, CutSite{each, true});
  } else {
    inject_noted(world, CutSite{site, true});
  }
}

// Returns the sites that remain.
std::vector<SiteId> crash_a_leader(World& world, Random& random) {
  const ClusterConfig& config = world.config();
  std::vector<SiteId> sites = sites_with_clients(world);
  const SiteId site = any_site(config, random);
  const wire::StatusReply status = status_of_site(world, site);
  if (config.site_faults > 0 && (config.sites[site].faults == 0 || random.below(3) != 0)) {
    for (const ServerId id : members_in(config, status.leader_site())) {
      inject_noted(world, Crash{id});
    }
    std::erase(sites, status.leader_site());
  } else if (config.sites[site].faults > 0) {
    inject_noted(world, Crash{{site, status.local_leader()}});
  } else {
    world.miss_premise();
  }
  return sites;
}

bool demand_quick_writes(World& world, Duration allowed) {
  const Duration end = world.now() + failover_bound(world);
  WaitLog log(world);
  for (int quick = 0; quick < kQuickWritesInARow; world.run_for(kBetweenDetouredWrites)) {
    const auto wait = demand_writes(world, sites_with_clients(world), "with a broken link");
    if (!wait) return false;
    log.look();
    quick = *wait <= allowed ? quick + 1 : 0;
    if (quick > 0 || world.now() < end) continue;
    log.miss(
        Bound::kDetour,
        fmt::format("detour: with a broken link, a write still takes {:.0f} ms of {:.0f} allowed",
                    to_ms(*wait), to_ms(allowed)));
    return world.checker().excuses_misses();
  }
  probe<"all sites write quickly despite a broken link">();
  return true;
}

}  // namespace

void draw_bad_days(DrawnRun& run, const RunOptions& options) {
  if (options.faults.crashes) run.handovers = choose(run, options, "some stops are planned", 3);
  if (options.faults.storms) {
    auto random = choose(run, options, "a rolling restart", 10);
    if (random) add_rolling_restart(run, options.duration, *random);
    random = choose(run, options, "an operator moves the lead", 5);
    if (random) add_moves_of_lead(run, options.duration, *random);
  }
  if (options.faults.loss) draw_lost_answers(run, options);
  const bool has_third_site = run.config.sites.size() >= 3;
  if (has_third_site) draw_days_among_sites(run, options);
  if (!exemptions::knows_roles(options.reconfigure) || !options.faults.cuts ||
      !exemptions::owes_quick_failover(Rules(run.world.rules))) {
    return;
  }
  if (has_third_site) run.broken_link = choose(run, options, "a link stays broken", 8);
  if (exemptions::has_room_for_lasting_fault(options.byzantine)) {
    run.second_failure = choose(run, options, "a second failure follows a long outage", 8);
  }
}

void draw_troubled_upgrade(DrawnRun& run, const RunOptions& options, Duration at) {
  const auto kill = [&](ServerId server, Duration from, Duration length) {
    if (from >= options.duration) return;
    run.episodes.push_back({from, std::min(from + length, options.duration), false, Crash{server}});
  };
  auto late = choose(run, options, "servers start late after the upgrade", 2);
  auto again = choose(run, options, "the cluster is killed during the upgrade", 2);
  const Duration second_kill = again ? at + again->between(Duration(0), 1500ms) : at;
  for (SiteId site = 0; site < run.config.sites.size(); ++site) {
    for (const ServerId server : members_in(run.config, site)) {
      if (late && late->below(2) == 0) kill(server, at, late->between(Duration(0), 3s));
      if (again) kill(server, second_kill, again->between(1ms, 300ms));
    }
  }
}

void plan_handovers(FaultPlan& plan, Random random) {
  for (Episode& episode : plan.episodes) {
    const auto* crash = std::get_if<Crash>(&episode.fault);
    if (crash != nullptr && random.below(2) == 0) episode.fault = Terminate{crash->server};
  }
}

void demand_second_failover(World& world, Random random, Duration bound) {
  if (!demand_all_votes(world)) return;
  const ClusterConfig& config = world.config();
  const SiteId absent = any_site(config, random);
  begin_absence(world, absent, random);
  // Timeouts run only while something waits.
  const std::vector<SiteId> sites = sites_with_clients(world);
  for (const SiteId site : sites) begin_small_write(world, site, [](const Result<Bytes>&) {});
  world.run_for(random.between(kShortestAbsence, kLongestAbsence));
  world.heal();
  if (config.sites[absent].faults > 0 && random.below(2) == 0) {
    inject_noted(world, Crash{any_voter(config, absent, random)});
  }
  if (!demand_writes(world, sites, "after a long outage")) return;
  world.heal();
  if (!demand_all_votes(world)) return;
  world.run_for(random.between(Duration(0), failover_time(config)));
  if (!demand_writes(world, crash_a_leader(world, random), "after a second failure")) return;
  probe<"leader fails after a long outage">();
  world.heal();
  world.settle(bound);
}

void demand_detour(World& world, Random random, Duration bound) {
  if (!exemptions::has_room_for_lasting_fault(world.corruption().has_byzantine_site())) {
    return world.miss_premise();
  }
  if (!demand_all_votes(world)) return;
  Duration usual = Duration::max();
  for (int sample = 0; sample < kQuickWritesInARow; ++sample) {
    const auto wait = demand_writes(world, sites_with_clients(world), "without any fault");
    if (!wait) return;
    usual = std::min(usual, *wait);
  }
  const std::vector<Block> blocks =
      draw_broken_link(world.config(), status_of_site(world, 0).leader_site(), random);
  for (const Block& block : blocks) inject_noted(world, block);
  const bool is_attacked = std::ranges::any_of(
      world.machines(), [&](const auto& entry) { return world.checker().distrusts(entry.first); });
  // A detour doubles each crossing.
  const Duration allowed = 2 * usual + world.config().timeouts.client_retry / 4;
  if (!is_attacked && !demand_quick_writes(world, allowed)) return;
  if (world.has_light_load()) {
    // Unlike a Block, this filter outlasts the healing with which demand_progress begins.
    world.network().lose([blocks](ServerId from, ServerId to, const Bytes& /*frame*/) {
      return std::ranges::any_of(blocks, [&](const Block& block) {
        return block.from.front().site == from.site && block.to.front().site == to.site;
      });
    });
    world.start_clients();
    if (!demand_progress(world, {}, {kLoadOverDetour, bound, bound})) return;
    world.network().lose({});
  }
  world.heal();
  world.settle(bound);
}

}  // namespace steward::sim
