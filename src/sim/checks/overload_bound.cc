#include "sim/checks/overload_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "common/probe.h"
#include "sim/checks/failover_bound.h"
#include "sim/checks/liveness.h"

namespace steward::sim {
namespace {

// Votes, acknowledgements and the light writes may take this much of each link.
constexpr std::uint64_t kSmallBytesPerSecond = 8'000;

// The writes that are outstanding when the load ends must pass the links and the window.
Duration time_to_drain(const ClusterConfig& config, const Overrun& overrun, Duration one_write) {
  const HeavyLoad& load = overrun.load;
  const Duration on_link(load.writers * load.value_bytes * 8'000'000 /
                         overrun.links.rate_bits_per_s);
  return on_link + one_write * load.writers / config.ordering.wide_window;
}

// An update needs one crossing to the leader site, and one from there to each other site.
std::uint64_t allowed_link_bytes(const ClusterConfig& config, const OverloadReport& report) {
  const std::uint64_t sites = config.sites.size();
  const auto seconds = static_cast<std::uint64_t>(report.watched / 1s);
  return 2 * sites * report.sent_bytes + sites * (sites - 1) * seconds * kSmallBytesPerSecond;
}

// What clients send to other sites themselves does not count.
std::uint64_t bytes_between_servers(const World& world) {
  std::uint64_t sum = 0;
  for (const auto& [link, bytes] : world.network().wide_bytes()) sum += bytes;
  return sum;
}

bool has_attacker(const World& world) {
  return std::ranges::any_of(
      world.machines(), [&](const auto& entry) { return world.checker().distrusts(entry.first); });
}

}  // namespace

void demand_end_of_overload(World& world, const Overrun& overrun, Duration bound) {
  const auto one_write = demand_writes(world, sites_with_clients(world), "before an overload");
  if (!one_write) return;
  const ClusterConfig& config = world.chain().current().config;
  const Duration attack = has_attacker(world) ? fairness_allowance(config) : Duration(0);
  // A Byzantine server that ignores an update delays it by one timeout.
  const Duration prompt = (has_attacker(world) ? 2 : 1) * config.timeouts.client_retry;
  const RecoveryWatch watch{
      .prompt = prompt,
      .calm = 2 * prompt,
      .patience = 2 * time_to_drain(config, overrun, *one_write) + failover_time(config) + attack};
  const LinkConfig usual = world.network().wide_links().value_or(world.config().topology.wide);
  world.network().set_wide_links(overrun.links);
  WaitLog log(world);
  log.look();
  const std::uint64_t before = bytes_between_servers(world);
  OverloadReport report = run_overload(world, overrun.load, watch);
  report.link_bytes = bytes_between_servers(world) - before;
  log.look();
  const std::uint64_t allowed_bytes = allowed_link_bytes(config, report);
  const std::string figures = fmt::format(
      "{} writers of {} bytes sent {} kB in {:.1f} s over links of {} kbit/s; recovery took {:.1f} "
      "s of {:.1f} allowed, and the links carried {} kB of {} allowed",
      overrun.load.writers, overrun.load.value_bytes, report.sent_bytes / 1000,
      to_ms(overrun.load.duration) / 1e3, overrun.links.rate_bits_per_s / 1000,
      to_ms(report.recovery) / 1e3, to_ms(watch.patience) / 1e3, report.link_bytes / 1000,
      allowed_bytes / 1000);
  world.note(figures);
  if (!report.has_recovered) {
    log.miss(Bound::kOverloadTime, "overload: clients are still slow after the load");
    // The links stay thin, because the overload must end on them.
    if (!world.checker().excuses_misses() || !world.settle(time_for_recovery(world))) return;
  } else if (report.link_bytes > allowed_bytes) {
    log.miss(Bound::kOverloadBytes, "overload: links carried too many bytes");
    if (!world.checker().excuses_misses()) return;
  } else {
    probe<"overload ends with its load">();
  }
  world.network().set_wide_links(usual);
  world.settle(bound);
}

}  // namespace steward::sim
