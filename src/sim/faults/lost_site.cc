#include "sim/faults/lost_site.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/probe.h"
#include "sim/checks/liveness.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kStatusPause = 500ms;
constexpr int kReportsBeforeReadmission = 3;
constexpr Duration kLoadOnBareQuorum = 1s;

bool all_correct_servers_vote_in(const World& world, SiteId site) {
  return std::ranges::all_of(world.cluster().servers_of(site), [&world](ServerId id) {
    Machine& host = world.cluster().machine(id);
    if (world.checker().distrusts(id) || host.is_executor()) return true;
    return host.running() && host.epoch() == world.chain().current().number &&
           host.server().voting() && host.server().status().site_silence() == wire::SITE_VOTES &&
           !host.server().status().has_quarantine();
  });
}

}  // namespace

Readmitter::Readmitter(World& world) : world_(world) { watch_status(); }

// A site that has restarted may wait for the lost one, and is needed to order the change.
void Readmitter::watch_status() {
  world_.after(kStatusPause, [this] { watch_status(); });
  for (SiteId site = 0; site < world_.chain().current().config.sites.size(); ++site) {
    int& reports = reports_[site];
    reports = asks_for_readmission(site) ? reports + 1 : 0;
    if (reports < kReportsBeforeReadmission) continue;
    world_.inject(DeclareGone{site});
    world_.reconfigurer().readmit(site);
  }
}

bool Readmitter::asks_for_readmission(SiteId site) const {
  const DiskFaults& disks = world_.disk_faults();
  // `steward status` also prints the command for a site whose servers refuse each other.
  if (disks.was_lost_unheard(site) &&
      exemptions::unheard_site_needs_readmission(all_correct_servers_vote_in(world_, site))) {
    return true;
  }
  const auto asks = [this, site](const epochs::Member& member) {
    Machine& host = world_.cluster().host(member.key);
    return member.id.site == site && host.running() && !host.is_corrupt() &&
           host.epoch() == world_.chain().current().number &&
           host.server().status().quarantine().needs_readmission();
  };
  return disks.may_need_readmission(site) &&
         std::ranges::any_of(world_.chain().current().members(), asks) &&
         disks.is_site_in_quarantine(site);
}

bool demand_votes_in(World& world, SiteId site, Duration bound) {
  const Duration end = world.now() + bound;
  while (!all_correct_servers_vote_in(world, site)) {
    if (world.now() >= end) {
      world.checker().violation("progress: site " + std::to_string(site) + " does not vote again");
      return false;
    }
    world.run_for(kStatusPause);
  }
  world.disk_faults().note_all_vote_in(site);
  return true;
}

void demand_vote_of_site(World& world, SiteId site, Duration bound) {
  if (!demand_votes_in(world, site, bound) || !world.settle(bound)) return;
  probe<"lost site is needed for a quorum">();
  std::set<ServerId> outside;
  const auto sites = static_cast<SiteId>(world.config().sites.size());
  // Byzantine sites count among the F.
  std::size_t faulty = world.corruption().byzantine_site_count();
  for (SiteId i = 1; i < sites && faulty < world.config().site_faults; ++i) {
    const SiteId other = (site + i) % sites;
    if (world.corruption().is_byzantine(other)) continue;
    ++faulty;
    world.inject(CutSite{other, true});
    for (const ServerId id : world.cluster().servers_of(other)) outside.insert(id);
  }
  world.start_clients();
  if (!demand_progress(world, outside, {kLoadOnBareQuorum, bound, bound})) return;
  world.heal();
  world.settle(bound);
}

}  // namespace steward::sim
