#include "sim/faults/missed_installation.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "sim/checks/liveness.h"
#include "sim/faults/lost_site.h"
#include "wire/envelope.pb.h"
#include "wire/state.pb.h"

namespace steward::sim {
namespace {

constexpr Duration kUntilUsersHaveStopped = 5s;
constexpr Duration kLongestWaitForCounter = 60s;
constexpr Duration kBetweenLooksAtCounter = 10ms;
// The site may later need this server to hold a newer state, so the loss has to end.
constexpr Duration kStateIsWithheldFor = 8s;
constexpr Duration kLoadAfterInstallation = 2s;

// The load may be too light for the event to happen in time. The run then goes on without it.
void run_until_counted(World& world, ServerId server, std::string_view name) {
  const auto count = [&]() -> std::uint64_t {
    if (!world.machine(server).running()) return 0;
    const wire::StatusReply status = world.machine(server).server().status();
    const auto found = std::ranges::find(status.counters(), name, &wire::Counter::name);
    return found == status.counters().end() ? 0 : found->value();
  };
  const std::uint64_t before = count();
  const Duration end = world.now() + kLongestWaitForCounter;
  while (count() <= before && world.now() < end) world.run_for(kBetweenLooksAtCounter);
  if (count() <= before) world.miss_premise();
}

// This replaces the filter of the ambushes, which have all been lifted by now.
void withhold_wide_state(World& world, ServerId server) {
  world.network().lose([server](ServerId from, ServerId /*to*/, const Bytes& frame) {
    wire::Envelope envelope;
    wire::StateRequest request;
    return from == server && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_STATE_REQUEST &&
           request.ParseFromString(envelope.body()) && request.wide();
  });
  world.run_for(kStateIsWithheldFor);
  world.network().lose({});
}

}  // namespace

void demand_vote_after_installation(World& world, ServerId lagging, Duration bound) {
  world.run_for(kUntilUsersHaveStopped);
  const auto sites = static_cast<SiteId>(world.config().sites.size());
  // A server that still recovers counts among the f.
  for (SiteId site = 0; site < sites; ++site) {
    if (!demand_votes_in(world, site, bound)) return;
  }
  const auto servers = static_cast<ServerIndex>(world.config().sites[lagging.site].members());
  const ServerId failing{lagging.site, (lagging.server + 1) % servers};
  const Duration begun = world.now();
  world.inject(Crash{lagging});
  world.inject(CutSite{lagging.site, true});
  world.start_clients();
  run_until_counted(world, {(lagging.site + 1) % sites, 0}, "machine.link: pruned");
  world.inject(CutSite{lagging.site, false});
  run_until_counted(world, failing, "machine.wide state: installed");
  world.inject(Crash{failing});
  world.inject(Restart{lagging});
  withhold_wide_state(world, lagging);
  const Duration allowed = progress_bound(world.config(), world.now() - begun);
  if (!demand_progress(world, {failing}, {kLoadAfterInstallation, allowed, allowed})) return;
  world.stop_clients();
  world.heal();
  world.settle(bound);
}

}  // namespace steward::sim
