#include "sim/checks/liveness.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "sim/checks/answer_bound.h"
#include "sim/checks/failover_bound.h"
#include "sim/exemptions.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {
namespace {

constexpr Duration kStep{50'000};
constexpr Duration kTimeForChanges = 20s;
constexpr std::uint64_t kMostBytesToCatchUp = 256 << 20;
constexpr Sequence kMostLag = 32;             // batches
constexpr Duration kSilentSource{1'000'000};  // server/state/transfer/state_fetch.h: twice 500 ms
constexpr std::int64_t kPhasesOfRenewal = 4;  // Each waits for a server that is away.
constexpr std::int64_t kLinkBackOff = 32;     // protocol/site/blink/virtual_links.h
constexpr std::int64_t kCrossings = 3;        // of the wide area, for an update of a remote client

// A time-out that begins with `first` and doubles each time that it runs out, up to `cap`: how long
// the one that runs after an outage can be.
Duration grown(Duration first, Duration cap, Duration outage) {
  Duration timeout = first;
  for (Duration passed = first; passed <= outage && timeout < cap; passed += timeout) timeout *= 2;
  return std::min(timeout, std::max(first, cap));
}

// How long a server that restarts waits for a silent peer, until it recovers or an operator acts.
Duration recognition(const ClusterConfig& config) {
  const bool crash_only =
      std::any_of(config.sites.begin(), config.sites.end(), [](const SiteConfig& site) {
        return site.protocol == LocalProtocol::kPaxos || site.protocol == LocalProtocol::kTrusted;
      });
  return crash_only ? config.timeouts.view_change : Duration(0);
}

std::vector<SiteId> sites_of_core(const World& world, const std::set<ServerId>& outside) {
  std::vector<SiteId> sites;
  for (const auto& [id, machine] : world.machines()) {
    if (!outside.contains(id) && !world.corruption().deceives_clients(id.site) &&
        (sites.empty() || sites.back() != id.site)) {
      sites.push_back(id.site);
    }
  }
  return sites;
}

// Steward: T1 doubles with each round of leader sites. Before a global view serves everybody, that
// which cannot go on has to end, and those of up to F sites that are lost; in each site up to f
// representatives may be. Whoever is behind catches up meanwhile.
Duration steward_bound(const ClusterConfig& config, Duration outage) {
  const TimeoutConfig& timeouts = config.timeouts;
  const std::int64_t faults = most_faults(config);
  const Duration t1 = grown(timeouts.view_change, timeouts.view_change_cap, outage);
  const Duration t2 = (faults + 2) * t1 + t1 / 4;
  const Duration t3 = (faults + 3) * t2 + t1 / 4;
  const Duration catch_up = timeouts.idle_status_interval + faults * kSilentSource;
  return 3 * timeouts.client_retry + (config.site_faults + 2) * t3 + (faults + 1) * t2 + catch_up +
         faults * timeouts.fair;
}

}  // namespace

std::int64_t most_faults(const ClusterConfig& config) {
  std::int64_t faults = 0;
  for (const SiteConfig& site : config.sites) {
    faults = std::max<std::int64_t>({faults, site.faults, site.executor_faults});
  }
  return faults;
}

// Between sites each crossing adds what it takes to find a pair of servers that forward and
// receive, and each of up to F leader sites that are lost its time-out, and what it takes to
// replace it.
Duration progress_bound(const ClusterConfig& config, Duration outage) {
  if (config.wide == WideProtocol::kSteward) return steward_bound(config, outage);
  const TimeoutConfig& timeouts = config.timeouts;
  const std::int64_t faults = most_faults(config);
  // The view that cannot go on, and those of up to f leaders outside the core.
  Duration views{0};
  Duration view = grown(timeouts.view_change, timeouts.view_change_cap, outage);
  for (std::int64_t left = faults + 1; left > 0; --left) {
    views += view;
    view = std::min(2 * view, std::max(timeouts.view_change, timeouts.view_change_cap));
  }
  const Duration catch_up = timeouts.idle_status_interval + faults * kSilentSource;
  const Duration site = views + catch_up + timeouts.view_change + faults * timeouts.fair;
  const Duration client = timeouts.client_retry + recognition(config);
  if (config.sites.size() == 1) return client + site;
  const Duration crossing =
      (2 * faults + 1) * grown(timeouts.link, kLinkBackOff * timeouts.link, outage);
  // Before that the site of the client has to know that the leader site is late; and one whose
  // servers have all started waits for silent sites.
  Duration wide = timeouts.client_retry + wide_view_change(config);
  const Duration wide_cap = std::max(wide_view_change(config), timeouts.wide_view_change_cap);
  Duration wide_view = grown(wide_view_change(config), wide_cap, outage);
  for (std::int64_t left = config.site_faults + 1; left > 0; --left) {
    wide += wide_view + site + kCrossings * crossing;
    wide_view = std::min(2 * wide_view, wide_cap);
  }
  return client + kCrossings * (site + crossing) + wide;
}

// A client that has given up waits no more, so no request may reach its deadline in this time.
Duration time_for_recovery(const World& world) {
  return std::min(progress_bound(world.chain().current().config, Duration::max() / 2),
                  Workload().deadline / 2);
}

bool recovers(World& world, const std::function<bool()>& condition) {
  const Duration end = world.now() + time_for_recovery(world);
  while (!condition()) {
    if (world.now() >= end) return false;
    world.run_for(kStep);
  }
  return true;
}

Duration fairness_allowance(const ClusterConfig& config) {
  const TimeoutConfig& timeouts = config.timeouts;
  const std::int64_t faults = most_faults(config);
  const Duration site = faults * (timeouts.fair + timeouts.view_change);
  if (config.sites.size() == 1) return timeouts.client_retry + site;
  return timeouts.client_retry + kCrossings * (site + (2 * faults + 1) * timeouts.link);
}

namespace {

// Since when the one that has waited longest does; nullopt when nobody waits.
std::optional<Duration> waiting_since(World& world, const std::vector<SiteId>& sites) {
  std::optional<Duration> oldest;
  for (const SiteId site : sites) {
    const auto since = world.clients(site).waiting_since();
    if (since) oldest = std::min(*since, oldest.value_or(*since));
  }
  return oldest;
}

// Every correct server of the core has to get a share of its site's key, however often that is
// renewed.
bool demand_shares(World& world, const std::set<ServerId>& outside, Duration bound) {
  if (world.config().crypto.refresh_interval == Duration(0)) return true;
  std::set<ServerId> lacking;
  for (const auto& [id, machine] : world.machines()) {
    if (!outside.contains(id) && !world.checker().distrusts(id)) lacking.insert(id);
  }
  for (const Duration end = world.now() + bound; world.now() < end; world.run_for(kStep)) {
    std::erase_if(lacking, [&world](ServerId id) {
      if (!world.machine(id).running()) return false;
      const wire::StatusReply status = world.machine(id).server().status();
      return status.own_share_epoch() == status.share_epoch();
    });
    if (lacking.empty()) return true;
  }
  world.checker().violation("progress: server " + to_string(*lacking.begin()) +
                            " gets no share of its site's key");
  return false;
}

bool lags(const World& world, SiteId site) {
  const Sequence interval = world.config().ordering.wide_checkpoint_interval;
  const Sequence tolerated = std::min(2 * interval, kMostLag);
  return std::ranges::none_of(world.machines(), [&](const auto& entry) {
    Machine& machine = *entry.second;
    return entry.first.site == site && machine.running() && !machine.is_trusted_node() &&
           machine.server().executed() + tolerated >= world.checker().agreed();
  });
}

// A site's state has the version of its most advanced correct server.
std::map<SiteId, Rules> versions_of_sites(const World& world) {
  std::map<SiteId, Rules> versions;
  for (const auto& [id, machine] : world.machines()) {
    Rules& version = versions.try_emplace(id.site, world.keys().directory->rules).first->second;
    if (!machine->running() || world.checker().distrusts(id)) continue;
    const Rules own(machine->server().status().rules());
    if (own.includes(version)) version = own;
  }
  return versions;
}

using WideBytes = std::map<std::pair<SiteId, SiteId>, std::uint64_t>;

// Under heavy load, the bound of progress would take many minutes to simulate. A site therefore
// also fails once it has been sent many times the largest state that a run begins this phase with.
bool may_still_catch_up(World& world, SiteId site, const WideBytes& before, Duration passed,
                        Duration bound) {
  std::uint64_t received = 0;
  for (const auto& [link, bytes] : world.network().wide_bytes()) {
    if (link.second == site) received += bytes - (before.contains(link) ? before.at(link) : 0);
  }
  if (passed < bound && received < kMostBytesToCatchUp) return true;
  world.checker().miss(
      Bound::kCatchUp,
      fmt::format("progress: site {} has not caught up in {:.0f} s of load, and was sent {} MiB",
                  site, to_ms(passed) / 1e3, received >> 20));
  return false;
}

void forget_waits_for_readmission(World& world, const std::vector<SiteId>& sites) {
  const DiskFaults& disks = world.disk_faults();
  for (const SiteId site : sites) {
    if (!exemptions::owes_fairness(disks.awaits_readmission(site)))
      world.clients(site).watch_waits();
  }
}

bool fair(World& world, const std::vector<SiteId>& sites, const Demand& demand) {
  std::vector<Duration> waits;
  for (const SiteId site : sites) {
    const std::vector<Duration> more = world.clients(site).longest_waits();
    waits.insert(waits.end(), more.begin(), more.end());
  }
  return world.checker().clients_waited(std::move(waits), demand.allowance);
}

bool is_within_progress_bound(World& world, Duration since, Duration wait, Duration bound) {
  if (wait < bound) return true;
  world.checker().miss(
      Bound::kProgress,
      fmt::format("progress: a client has waited since {:.1f} s, longer than the bound of "
                  "{:.0f} s, though enough servers are well",
                  to_ms(since) / 1e3, to_ms(bound) / 1e3));
  return false;
}

// The lasting faults go on, because a healthy quorum owes an answer in any run.
bool demand_answers_without_load(World& world, const std::vector<SiteId>& sites) {
  world.stop_clients();
  if (recovers(world, [&] { return !waiting_since(world, sites); })) return true;
  world.checker().violation(
      fmt::format("recovery: a client still waits {:.0f} s after the load, though enough servers "
                  "are well",
                  to_ms(time_for_recovery(world)) / 1e3));
  return false;
}

}  // namespace

void run_until_epoch(World& world, std::uint32_t epoch) {
  const Duration end = world.now() + kTimeForChanges;
  while (world.chain().current().number < epoch && world.now() < end) world.run_for(kStep);
  if (world.chain().current().number < epoch) world.miss_premise();
}

void demand_share_recovery(World& world, ServerId server, Duration bound) {
  const bool is_integrated = world.chain().current().config.wide == WideProtocol::kSteward;
  if (is_integrated && !world.checker().rules().has(Feature::kRenewalInGlobalOrder)) {
    return world.miss_premise();
  }
  world.inject(Crash{server});
  world.machine(server).lose_share();
  world.inject(Restart{server});
  demand_shares(world, {}, bound);
}

void demand_missed_shares(World& world, Duration bound) {
  bool has_victim = false;
  for (const auto& [id, machine] : world.machines()) {
    const ServerId next{id.site, (id.server + 1) % world.config().sites[id.site].members()};
    if (!machine->is_corrupt() || world.machine(next).is_corrupt()) continue;
    world.inject(Crash{next});
    has_victim = true;
  }
  if (!has_victim) world.miss_premise();
  const ClusterConfig& config = world.config();
  const Duration renewal = config.crypto.refresh_interval + kPhasesOfRenewal * config.timeouts.link;
  world.run_for(renewal);
  world.heal();
  // The Steward protocol needs the signatures of the sites to order the complaints.
  const bool is_integrated = world.chain().current().config.wide == WideProtocol::kSteward;
  for (const auto& [id, machine] : world.machines()) {
    if (is_integrated && machine->is_corrupt()) world.inject(Crash{id});
  }
  world.run_for(renewal);  // Until a server has caught up, it takes its old share for current.
  if (!demand_shares(world, {}, bound)) return;
  if (is_integrated) world.heal();
  world.settle(bound);
}

void demand_catching_up(World& world, ServerId server, Duration bound) {
  world.reconfigurer().resume();
  world.reconfigurer().draw_changes(true);
  run_until_epoch(world, 1);  // A store of epoch 0 looks like that of a server that joins.
  world.inject(Crash{server});
  run_until_epoch(world, world.chain().current().number + 2);
  world.reconfigurer().stop();
  world.heal();
  (void)world.settle(bound);
}

std::optional<Duration> demand_progress(World& world, const std::set<ServerId>& outside,
                                        const Demand& demand) {
  world.faults().heal_all_but(outside);
  const std::vector<SiteId> sites = sites_of_core(world, outside);
  const Duration begun = world.now();
  for (const SiteId site : sites) world.clients(site).watch_waits();
  const std::map<SiteId, Rules> versions = versions_of_sites(world);
  const auto is_excused = [&](SiteId site) {
    return exemptions::may_stay_behind(world.chain().current().config, versions.at(site),
                                       demand.update_bytes) &&
           lags(world, site);
  };
  const auto needs_no_load = [&](SiteId site) {
    return world.corruption().is_byzantine(site) || !lags(world, site) || is_excused(site);
  };
  const auto is_in_time = [&, before = world.network().wide_bytes()](SiteId site) {
    return may_still_catch_up(world, site, before, world.now() - begun, demand.bound);
  };
  std::vector<SiteId> never_excused = sites;
  std::vector<SiteId> behind = sites;
  const Duration repeat = world.config().timeouts.client_retry;  // until the next inquiry
  AnswerBound answers(world, demand.allowance + repeat);
  FailoverBound failovers(world, outside);
  Duration longest{0};
  bool stopped = false;
  bool is_in_bounds = true;
  while (true) {
    forget_waits_for_readmission(world, sites);
    std::vector<SiteId> keeping_up = sites;
    std::erase_if(keeping_up, is_excused);
    std::erase_if(never_excused, is_excused);
    if (std::erase_if(behind, needs_no_load) > 0 && behind.empty()) demand.on_caught_up();
    const auto since = waiting_since(world, sites);
    // While one waits the others go on, or their waits would say nothing about its.
    const auto oldest = waiting_since(world, keeping_up);
    const bool asked_in_time = oldest && *oldest < begun + demand.load;
    if (!stopped && !asked_in_time && behind.empty() && world.now() >= begun + demand.load) {
      world.stop_clients();
      stopped = true;
    }
    if (since) longest = std::max(longest, world.now() - std::max(*since, begun));
    is_in_bounds = std::ranges::all_of(behind, is_in_time) &&
                   (!since || is_within_progress_bound(world, *since, longest, demand.bound)) &&
                   fair(world, never_excused, demand) && answers.holds_for(sites) &&
                   failovers.holds_for(sites);
    if (!is_in_bounds || (stopped && !since)) break;
    world.run_for(kStep);
  }
  if (!is_in_bounds &&
      !(world.checker().excuses_misses() && demand_answers_without_load(world, sites))) {
    return std::nullopt;
  }
  return demand_shares(world, outside, demand.bound) ? std::optional(longest) : std::nullopt;
}

}  // namespace steward::sim
