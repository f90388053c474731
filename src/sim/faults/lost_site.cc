#include "sim/faults/lost_site.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "server/replica/epoch/store_admission.h"
#include "sim/checks/liveness.h"
#include "sim/cluster/stores.h"

namespace steward::sim {
namespace {

constexpr Duration kStatusPause = 500ms;
constexpr int kReportsBeforeCommand = 3;
constexpr int kReportsUntilOverdue = 20;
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

// The answers of this member can confirm others.
bool can_confirm(const World& world, const epochs::Member& voter) {
  const Machine& host = world.cluster().host(voter.key);
  return host.running() && !host.is_corrupt() && is_admitted(host.disk().image());
}

bool can_confirm(const World& world, SiteId site) {
  const epochs::Epoch& now = world.chain().current();
  const auto able = std::ranges::count_if(epochs::voters_of(now), [&](const epochs::Member& voter) {
    return voter.id.site == site && can_confirm(world, voter);
  });
  return able >= now.config.sites[site].quorums().quorum() &&
         !world.disk_faults().awaits_readmission(site);
}

// A status is slow to simulate, and most of the time no server is missing.
bool is_worth_a_look(const World& world) {
  return std::ranges::any_of(epochs::voters_of(world.chain().current()), [&](const auto& voter) {
    const Machine& host = world.cluster().host(voter.key);
    return !host.running() || !is_admitted(host.disk().image()) ||
           world.disk_faults().may_need_readmission(voter.id.site);
  });
}

bool have_other_sites_a_quorum(const World& world, SiteId lost) {
  const ClusterConfig& config = world.chain().current().config;
  std::uint32_t able = 0;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (site != lost && can_confirm(world, site)) ++able;
  }
  return config.site_faults > 0 && able >= config.quorums().quorum();
}

}  // namespace

Readmitter::Readmitter(World& world) : world_(world) { watch_status(); }

void Readmitter::watch_status() {
  world_.after(kStatusPause, [this] { watch_status(); });
  const epochs::EpochPtr now = world_.chain().epochs().back();
  Statuses statuses;
  if (is_worth_a_look(world_)) {
    for (const epochs::Member& voter : epochs::voters_of(*now)) {
      Machine& host = world_.cluster().host(voter.key);
      if (!host.running() || host.is_corrupt() || host.epoch() != now->number) continue;
      statuses[voter.id] = host.server().status();
    }
  }
  end_waits(statuses);
  for (SiteId site = 0; site < now->config.sites.size(); ++site) {
    DiskFaults& disks = world_.disk_faults();
    if (disks.is_lost(site) && all_correct_servers_vote_in(world_, site)) {
      disks.note_all_vote_in(site);
    }
    readmit_if_advised(site, statuses);
  }
}

void Readmitter::end_waits(const Statuses& statuses) {
  const epochs::Epoch& now = world_.chain().current();
  std::map<Awaited, int> waits;
  const auto note = [&](const Awaited& awaited) { waits[awaited] = waits_[awaited] + 1; };
  for (const auto& [id, status] : statuses) {
    if (!status.has_wait() || world_.disk_faults().may_lack_writes(id)) continue;
    for (const ServerIndex peer : status.wait().servers()) {
      if (!can_confirm(world_, now.member({id.site, peer}))) note({id.site, peer});
    }
    for (const SiteId site : status.wait().sites()) {
      if (!can_confirm(world_, site)) note({site, std::nullopt});
    }
  }
  waits_ = std::move(waits);
  for (auto& [awaited, reports] : waits_) {
    if (reports < kReportsBeforeCommand) continue;
    reports = 0;
    world_.inject(DeclareGone{awaited.first, awaited.second});
  }
}

// Byzantine servers can hide that their site has no quorum, whose recovery is then overdue.
void Readmitter::readmit_if_advised(SiteId site, const Statuses& statuses) {
  const DiskFaults& disks = world_.disk_faults();
  const epochs::Epoch& now = world_.chain().current();
  const Quorums quorums = now.config.sites[site].quorums();
  std::uint32_t unadmitted = 0;
  std::uint32_t contradicted = 0;
  std::uint32_t voting = 0;
  bool is_beyond_peers = false;
  for (const auto& [id, status] : statuses) {
    if (id.site != site) continue;
    Machine& host = world_.cluster().host(now.member(id).key);
    if (!is_admitted(host.disk().image())) ++unadmitted;
    if (host.server().voting()) ++voting;
    if (status.site_silence() == wire::SITE_LEARNS) ++contradicted;
    is_beyond_peers =
        is_beyond_peers || replica::waits_for_readmission(status.quarantine().reason());
    // The operator cannot attest that these servers run on no old copy, and so cannot say `gone`.
    for (const ServerIndex peer : status.wait().servers()) {
      if (disks.is_lost(site) && !can_confirm(world_, now.member({site, peer}))) {
        is_beyond_peers = true;
      }
    }
  }
  const bool is_advised = is_beyond_peers || contradicted >= quorums.one_correct() ||
                          unadmitted + quorums.quorum() > quorums.peers;
  const bool is_deadlocked = quorums.byzantine && disks.is_lost(site) && voting < quorums.quorum();
  const bool may_be_overdue =
      unadmitted > 0 && (is_deadlocked || disks.is_site_in_quarantine(site));
  int& reports = reports_[site];
  reports = disks.may_need_readmission(site) && (is_advised || may_be_overdue) ? reports + 1 : 0;
  if (reports < (is_advised ? kReportsBeforeCommand : kReportsUntilOverdue) ||
      !world_.checker().rules().has(Feature::kReconfiguration) ||
      !have_other_sites_a_quorum(world_, site)) {
    return;
  }
  reports = 0;
  world_.reconfigurer().readmit(site);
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
