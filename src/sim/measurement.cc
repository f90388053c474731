#include "sim/measurement.h"

#include <algorithm>
#include <map>
#include <span>

#include "sim/attacks/steady_attack.h"
#include "sim/cluster/transport.h"

namespace steward::sim {
namespace {

constexpr Duration kPollStep = 10ms;
constexpr Duration kStartUp = 1s;
constexpr Duration kLongestPhase = 120s;
constexpr std::uint32_t kWarmUpRounds = 2;
// Several leaders and links may have to time out, one after the other.
constexpr std::uint32_t kWarmUpRoundsAfterFailover = 24;
// By then, most attackers have lost their role, or have found a delay that adds no more debt.
constexpr Duration kWarmUpUnderAttack = 10s;
// A failover disturbs the clients for a few seconds, and a short measurement would show only that.
constexpr Duration kFailoverIsFeltFor = 3s;
constexpr Duration kMeasuredAroundFailover = 10s;
constexpr Duration kRestBeforeOverload = 2s;
constexpr Duration kWarmUpOfSlowProcessors = 10s;
constexpr Duration kPromptOnSlowProcessors = 5s;

// The counters of a world at one instant.
struct Reading {
  explicit Reading(const World& world)
      : at(world.now()),
        links(world.network().link_busy()),
        wide(world.network().wide_traffic()),
        messages(world.network().delivered()) {
    for (const auto& [id, machine] : world.machines()) usage[id] = machine->usage();
    for (const auto& clients : world.client_pool().all_clients()) {
      updates.push_back(clients->update_latencies().size());
      reads.push_back(clients->read_latencies().size());
      hops.push_back(clients->update_hops().size());
    }
  }

  Duration at;
  Network::BusyTimes links;
  Network::Traffic wide;
  std::uint64_t messages;
  std::map<ServerId, Usage> usage;
  std::vector<std::size_t> updates;  // by site, as the next two
  std::vector<std::size_t> reads;
  std::vector<std::size_t> hops;
};

std::size_t answers_of(const SiteClients& clients) {
  return clients.update_latencies().size() + clients.read_latencies().size();
}

// Every site's clients must have had their answers, or the nearest would decide alone.
void run_rounds(World& world, std::uint32_t rounds, Duration least) {
  const Reading begin(world);
  const auto is_done = [&] {
    for (SiteId site = 0; site < begin.updates.size(); ++site) {
      const SiteClients& clients = world.clients(site);
      const std::size_t answers = answers_of(clients) - begin.updates[site] - begin.reads[site];
      if (answers < rounds * clients.users()) return false;
    }
    return world.now() >= begin.at + least;
  };
  while (!is_done() && world.now() < begin.at + least + kLongestPhase) world.run_for(kPollStep);
}

void append_from(const std::vector<Duration>& all, std::size_t first, std::vector<Duration>& out) {
  out.insert(out.end(), all.begin() + static_cast<std::ptrdiff_t>(first), all.end());
}

// Batches answer many clients at once, so a count over a fixed time depends on where that time
// begins. The time that the answered requests took does not, and is less than one round away.
void add_rates(const World& world, const Reading& begin, Duration pause, Measurement& out) {
  std::vector<Duration> updates;
  std::vector<Duration> reads;
  for (SiteId site = 0; site < begin.updates.size(); ++site) {
    const SiteClients& clients = *world.client_pool().all_clients()[site];
    std::vector<Duration> all;
    append_from(clients.update_latencies(), begin.updates[site], updates);
    append_from(clients.update_latencies(), begin.updates[site], all);
    const auto writes = static_cast<double>(all.size());
    append_from(clients.read_latencies(), begin.reads[site], reads);
    append_from(clients.read_latencies(), begin.reads[site], all);
    if (all.empty()) continue;
    const Latency latency = summarize(all);
    const Duration taken = (latency.mean + pause) * static_cast<std::int64_t>(all.size()) /
                           static_cast<std::int64_t>(clients.users());
    const double seconds = to_ms(std::max(taken, out.measured - latency.max - pause)) / 1e3;
    out.updates_per_s += writes / seconds;
    out.reads_per_s += (static_cast<double>(all.size()) - writes) / seconds;
  }
  out.updates = summarize(std::move(updates));
  out.reads = summarize(std::move(reads));
}

void add_counts(const Reading& begin, const Reading& end, Measurement& out) {
  if (out.updates.count == 0) return;
  const double ordered = out.updates_per_s * to_ms(out.measured) / 1e3;
  const auto each = [ordered](std::uint64_t count) { return static_cast<double>(count) / ordered; };
  UpdateCounts& counts = out.per_update;
  for (const auto& [id, after] : end.usage) {
    if (id.site != 0) break;
    const Usage& before = begin.usage.at(id);
    counts.signatures = std::max(counts.signatures, each(after.signatures - before.signatures));
    counts.processor_us += each(static_cast<std::uint64_t>((after.busy - before.busy).count()));
    counts.shares = std::max(counts.shares, each(after.shares - before.shares));
    counts.combinations =
        std::max(counts.combinations, each(after.combinations - before.combinations));
    counts.verifications =
        std::max(counts.verifications, each(after.verifications - before.verifications));
  }
  counts.wide_messages = each(end.wide.messages - begin.wide.messages);
  counts.wide_bytes = each(end.wide.bytes - begin.wide.bytes);
  counts.messages = each(end.messages - begin.messages);
}

Rounds count_rounds(const World& world, const Reading& begin) {
  Rounds sum;
  for (SiteId site = 0; site < begin.hops.size(); ++site) {
    const std::vector<Hops>& all = world.client_pool().all_clients()[site]->update_hops();
    for (const Hops& hops : std::span(all).subspan(begin.hops[site])) {
      sum = {sum.updates + 1, sum.wide + hops.wide, sum.local + hops.local,
             sum.relays + hops.relays};
    }
  }
  const auto updates = static_cast<double>(std::max<std::size_t>(sum.updates, 1));
  return {sum.updates, sum.wide / updates, sum.local / updates, sum.relays / updates};
}

void add_loads(const Reading& begin, const Reading& end, Measurement& out) {
  const auto part = [&out](Duration busy) { return to_ms(busy) / to_ms(out.measured); };
  for (const auto& [link, busy] : end.links) {
    const auto before = begin.links.find(link);
    const Duration earlier = before == begin.links.end() ? Duration(0) : before->second;
    out.link_load = std::max(out.link_load, part(busy - earlier));
  }
  for (const auto& [id, after] : end.usage) {
    out.processor_load = std::max(out.processor_load, part(after.busy - begin.usage.at(id).busy));
  }
}

View count_view_changes(World& world) {
  View wide = 0;
  std::map<SiteId, View> local;
  for (const auto& [id, machine] : world.machines()) {
    if (!machine->running() || world.checker().distrusts(id)) continue;
    const wire::StatusReply status = machine->server().status();
    wide = std::max(wide, status.wide_view());
    local[id.site] = std::max(local[id.site], status.local_view());
  }
  for (const auto& [site, view] : local) wide += view;
  return wide;
}

// All sites count the leader site, and each counts its own leaders and links.
std::uint64_t count_slow_holders(World& world) {
  std::map<std::pair<wire::Role, SiteId>, std::uint64_t> most;
  for (const auto& [id, machine] : world.machines()) {
    if (!machine->running() || world.checker().distrusts(id)) continue;
    const wire::StatusReply status = machine->server().status();
    std::map<wire::Role, std::uint64_t> seen;
    for (const wire::SlowHolder& one : status.pace().replaced()) seen[one.role()] += one.times();
    for (const auto& [role, times] : seen) {
      std::uint64_t& count = most[{role, role == wire::ROLE_LEADER_SITE ? 0 : id.site}];
      count = std::max(count, times);
    }
  }
  std::uint64_t sum = 0;
  for (const auto& [holder, count] : most) sum += count;
  return sum;
}

// This changes whenever a leader is replaced, or a link for being slow.
std::uint64_t count_failovers(World& world) {
  return count_view_changes(world) + count_slow_holders(world);
}

// Returns the count of the failovers that are too old to disturb a measurement of slow attackers.
std::optional<std::uint64_t> warm_up(World& world, const MeasureOptions& options) {
  std::optional<std::uint64_t> failovers;
  if (options.attack.empty()) {
    run_rounds(world, kWarmUpRounds, options.world.workload.spread);
  } else if (is_timing_attack(options.attack)) {
    world.after(kWarmUpUnderAttack - kFailoverIsFeltFor,
                [&] { failovers = count_failovers(world); });
    run_rounds(world, kWarmUpRounds, kWarmUpUnderAttack);
  } else {
    run_rounds(world, kWarmUpRoundsAfterFailover, kWarmUpUnderAttack);
  }
  return failovers;
}

Result<std::unique_ptr<World>> start_world(const ClusterConfig& config,
                                           const MeasureOptions& options) {
  auto made = World::make(config, options.world);
  if (!made) return made.error();
  World& world = **made;
  if (options.true_links) world.network().set_wide_links(*options.true_links);
  world.run_for(kStartUp);
  for (const auto& [id, machine] : world.machines()) machine->slow_cpu(options.processor_slowdown);
  if (!options.attack.empty()) {
    if (Status begun = begin_steady_attack(world, options.attack); !begun) return begun.error();
  }
  return made;
}

}  // namespace

Result<OverloadMeasurement> measure_overload(const ClusterConfig& config, MeasureOptions options,
                                             const HeavyLoad& load) {
  options.world.workload.other_requests = load.writers;
  options.world.throttles = true;
  auto made = start_world(config, options);
  if (!made) return made.error();
  World& world = **made;
  world.run_for(kRestBeforeOverload);
  RecoveryWatch watch;
  if (options.processor_slowdown > 1) {
    watch.prompt = kPromptOnSlowProcessors;
    run_overload(world, {.writers = 0, .duration = kWarmUpOfSlowProcessors}, watch);
  }
  return OverloadMeasurement{run_overload(world, load, watch), count_view_changes(world),
                             count_slow_holders(world), world.checker().violations()};
}

Result<Measurement> measure(const ClusterConfig& config, const MeasureOptions& options) {
  auto made = start_world(config, options);
  if (!made) return made.error();
  World& world = **made;
  world.start_clients();
  const auto failovers = warm_up(world, options);
  const Reading begin(world);
  run_rounds(world, options.rounds, options.duration);
  if (failovers && *failovers != count_failovers(world)) {
    world.run_for(std::max(begin.at + kMeasuredAroundFailover - world.now(), Duration(0)));
  }
  const Reading end(world);

  Measurement out;
  out.measured = end.at - begin.at;
  add_rates(world, begin, options.world.workload.think, out);
  add_counts(begin, end, out);
  if (options.world.workload.total_users == 1U) out.rounds = count_rounds(world, begin);
  add_loads(begin, end, out);
  out.view_changes = count_view_changes(world);
  out.replaced_for_slowness = count_slow_holders(world);
  out.violations = world.checker().violations();
  return out;
}

}  // namespace steward::sim
