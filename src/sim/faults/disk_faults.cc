#include "sim/faults/disk_faults.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "protocol/epochs/tickets.h"
#include "sim/cluster/stores.h"
#include "sim/exemptions.h"

namespace steward::sim {
namespace {

constexpr Duration kSiteRestart = 1s;
constexpr Duration kReloadTime = 50ms;
constexpr Duration kRebuildTime = 1s;  // Messages to the lost machines are gone by then.
constexpr Duration kQuarantineWatch = 50ms;

// A server that is down counts if it will be in quarantine or recovering when it starts.
bool lacks_admission(const Machine& host) {
  return !host.is_member() || host.disk().damaged() || !is_admitted(host.disk().image());
}

// Whether a link has left a store of this site without admission that no fault has struck.
bool has_unlisted_store(const epochs::Chain& chain, SiteId site) {
  for (std::size_t number = 1; number < chain.epochs().size(); ++number) {
    const epochs::Epoch& epoch = *chain.epochs()[number];
    const auto& tickets = epoch.link.tickets();
    for (const epochs::Member& voter : epochs::voters_of(epoch)) {
      const bool is_unlisted =
          voter.id.site == site && std::ranges::count(tickets, voter.key, &wire::Ticket::key) == 0;
      if (is_unlisted && exemptions::unlisted_store_needs_admission(
                             !chain.epochs()[number - 1]->has_member(voter.key), tickets.empty())) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

void DiskFaults::apply(const Backup& fault) {
  if (is_doomed(fault.server.site) && !fault.is_for_site_loss) return;
  cluster_.machine(fault.server).back_up();
  env_.checker.server_backed_up(fault.server);
}

void DiskFaults::apply(const Wipe& fault) {
  supervisor_.hold(fault.server);
  cluster_.machine(fault.server).wipe();
  cluster_.machine(fault.server).lose_chain_file();
  env_.checker.server_lost_memory(fault.server);
  lost_.insert(fault.server);
}

void DiskFaults::apply(const Rollback& fault) {
  supervisor_.hold(fault.server);
  cluster_.machine(fault.server).restore();
  cluster_.machine(fault.server).lose_chain_file();
  env_.checker.server_rolled_back(fault.server);
  lost_.insert(fault.server);
}

std::set<ServerId> DiskFaults::quarantined_of(SiteId site) const {
  std::set<ServerId> servers;
  const epochs::Epoch& now = cluster_.chain().current();
  for (const epochs::Member& member : now.members()) {
    if (member.id.site != site || member.role == epochs::Role::kExecutor) continue;
    if (lacks_admission(cluster_.host(member.key))) servers.insert(member.id);
  }
  return servers;
}

std::set<ServerId> DiskFaults::byzantine_of(SiteId site) const {
  std::set<ServerId> servers;
  for (const ServerId id : cluster_.servers_of(site)) {
    if (env_.checker.distrusts(id)) servers.insert(id);
  }
  return servers;
}

bool DiskFaults::is_site_in_quarantine(SiteId site) const {
  std::set<ServerId> faulty = quarantined_of(site);
  if (faulty.empty() || corruption_.is_byzantine(site)) return false;
  faulty.merge(byzantine_of(site));
  const SiteConfig& now = cluster_.chain().current().config.sites[site];
  std::erase_if(faulty, [&now](ServerId id) { return now.is_executor(id.server); });
  return !exemptions::site_tolerates(now, false, faulty.size());
}

bool DiskFaults::has_no_faulty_server(SiteId site) {
  return lost_of(site).empty() && quarantined_of(site).empty() && byzantine_of(site).empty();
}

bool DiskFaults::may_need_readmission(SiteId site) const {
  return ever_lost_sites_.contains(site) || has_unlisted_store(cluster_.chain(), site);
}

bool DiskFaults::awaits_readmission(SiteId site) const {
  return is_lost(site) || (may_need_readmission(site) && is_site_in_quarantine(site));
}

bool DiskFaults::tolerates_loss_of(ServerId server) {
  if (is_doomed(server.site)) return false;
  std::set<ServerId> faulty = lost_of(server.site);
  faulty.merge(quarantined_of(server.site));
  faulty.merge(byzantine_of(server.site));
  faulty.insert(server);
  return are_tolerated(faulty, server);
}

std::size_t DiskFaults::count_alike(const std::set<ServerId>& servers, ServerId like) const {
  const SiteConfig& site = env_.config.sites[like.site];
  return static_cast<std::size_t>(std::ranges::count_if(servers, [&](ServerId id) {
    return site.is_executor(id.server) == site.is_executor(like.server);
  }));
}

bool DiskFaults::are_tolerated(const std::set<ServerId>& faulty, ServerId like) const {
  const SiteConfig& site = env_.config.sites[like.site];
  return exemptions::site_tolerates(site, site.is_executor(like.server), count_alike(faulty, like));
}

void DiskFaults::apply(const Rot& fault) {
  if (env_.checker.distrusts(fault.server) || !tolerates_loss_of(fault.server)) return;
  bool hit = false;
  for (std::uint32_t i = 0; i < fault.nodes; ++i) {
    hit = cluster_.machine(fault.server).rot(random_) || hit;
  }
  if (!hit) return;
  lost_.insert(fault.server);
  ++lost_disks_.rotted;
  probe<"bits flip in a server's records">();
  if (env_.tell) env_.tell("records of server " + to_string(fault.server), "are damaged");
  if (fault.restarts) reload(fault.server);
}

void DiskFaults::reload(ServerId server) {
  supervisor_.hold(server);
  env_.events.after(kReloadTime, [this, server] { supervisor_.release(server); });
}

void DiskFaults::apply(const LoseDisk& fault) {
  Machine& victim = cluster_.machine(fault.server);
  supervisor_.hold(fault.server);
  if (!tolerates_loss_of(fault.server)) return;
  lost_.insert(fault.server);
  const Disk::Image before = victim.disk().image();
  // A copy can undo damage although its image is the same, and the checker has to learn that.
  const bool was_damaged = victim.disk().damaged();
  const bool must_declare = exemptions::must_declare_copy_of_server(
      env_.config.sites[fault.server.site],
      unexposed_copies(fault.server.site, {{fault.server, Fate::kRolledBack}}).empty());
  const char* what = nullptr;
  std::uint32_t* count = nullptr;
  switch (fault.how) {
    case LoseDisk::How::kWiped:
      victim.wipe();
      what = "is empty";
      count = &lost_disks_.wiped;
      break;
    case LoseDisk::How::kDamaged:
      victim.damage(random_);
      what = "is damaged";
      count = &lost_disks_.damaged;
      break;
    case LoseDisk::How::kRolledBack:
      victim.restore();
      what = "holds what it held at the backup";
      count = &lost_disks_.rolled_back;
      break;
  }
  if (!was_damaged && !victim.disk().damaged() && victim.disk().image() == before) return;
  ++*count;
  draw_loss_of_chain_file(victim);
  if (fault.how == LoseDisk::How::kRolledBack) {
    env_.checker.server_rolled_back(fault.server);
    if (fault.is_declared || must_declare) {
      probe<"restore of a disk is declared">();
      victim.declare_restored();
    }
  } else {
    probe<"server loses its disk">();
    env_.checker.server_lost_memory(fault.server);
  }
  if (env_.tell) env_.tell("the disk of server " + to_string(fault.server), what);
}

// The file is not in the data directory, so it may or may not be lost with that directory.
void DiskFaults::draw_loss_of_chain_file(Machine& host) {
  if (host.epoch() == 0 || random_.below(2) == 0) return;
  probe<"machine loses its chain file">();
  host.lose_chain_file();
}

void DiskFaults::lose_site(SiteId site, Disks disks, bool executors_too) {
  env_.trace.add(Trace::Event::kFault);
  if (env_.tell) env_.tell("FAULT", "site " + std::to_string(site) + " loses its memory");
  for (const ServerId id : cluster_.servers_of(site)) supervisor_.hold(id);
  // Real connections end with their processes. Without this pause, simulated messages in flight
  // would reach the next processes.
  env_.events.run_until(env_.events.now() + kSiteRestart);
  replace_disks(site, disks, executors_too);
  for (const ServerId id : cluster_.servers_of(site)) supervisor_.release(id);
}

void DiskFaults::replace_disks(SiteId site, Disks disks, bool executors_too) {
  env_.checker.site_lost_memory(site);
  ever_lost_sites_.insert(site);
  for (const ServerId id : cluster_.servers_of(site)) {
    Machine& each = cluster_.machine(id);
    if (each.is_executor() && !executors_too) continue;
    disks == Disks::kEmpty ? each.wipe() : each.restore();
    draw_loss_of_chain_file(each);
    if (disks == Disks::kDeclaredBackups) each.declare_restored();
  }
}

void DiskFaults::rebuild_site(SiteId site) {
  if (env_.tell) {
    env_.tell("FAULT", "site " + std::to_string(site) + " is rebuilt on clean machines");
  }
  std::vector<Machine*> lost;
  for (const epochs::Member& member : cluster_.chain().current().members()) {
    if (member.id.site == site) lost.push_back(&cluster_.host(member.key));
  }
  for (Machine* each : lost) supervisor_.crash(*each);
  env_.events.run_until(env_.events.now() + kRebuildTime);
  env_.checker.site_lost_memory(site);
  ever_lost_sites_.insert(site);
  for (Machine* each : lost) {
    each->wipe();
    each->lose_chain_file();
    supervisor_.start(*each);
  }
}

void DiskFaults::apply(const BackUpSite& fault) {
  for (const ServerId id : cluster_.servers_of(fault.site)) cluster_.machine(id).back_up();
  if (is_doomed(fault.site)) doomed_->backed_up = env_.checker.agreed();
}

void DiskFaults::apply(const LoseSite& fault) {
  const std::vector<ServerId> servers = cluster_.servers_of(fault.site);
  if (fault.on) {
    if (is_doomed(fault.site)) {
      const bool is_undeclared = fault.restores && !fault.is_declared;
      doomed_->is_tolerated =
          tolerates_loss_of(fault.site) && (!is_undeclared || is_loss_noticed(fault.site));
    }
    for (const ServerId id : servers) supervisor_.hold(id);
    return;
  }
  if (is_doomed(fault.site) && doomed_->is_tolerated) {
    probe<"whole site loses its disks">();
    for (const ServerId id : servers) supervisor_.crash(cluster_.machine(id));
    const bool executors_too =
        env_.config.sites[fault.site].has_executors() && random_.below(2) == 0;
    const Disks copies = fault.is_declared ? Disks::kDeclaredBackups : Disks::kBackups;
    replace_disks(fault.site, fault.restores ? copies : Disks::kEmpty, executors_too);
    doomed_->is_lost = true;
    note_lost(fault.site);
  }
  for (const ServerId id : servers) supervisor_.release(id);
}

void DiskFaults::apply(const LoseDisks& fault) {
  if (!is_doomed(fault.site)) return;
  if (fault.on) return stop_victims(fault);
  replace_disks_of_victims(fault.site);
  for (const auto& [id, fate] : std::exchange(doomed_->victims, {})) supervisor_.release(id);
}

void DiskFaults::stop_victims(const LoseDisks& fault) {
  if (!tolerates_loss_of(fault.site)) return;
  for (const ServerId id : cluster_.servers_of(fault.site)) {
    if (env_.checker.distrusts(id) || fault.fates.at(id.server) == Fate::kKept) continue;
    doomed_->victims[id] = fault.fates[id.server];
    supervisor_.hold(id);
  }
}

// The checker hears only of single servers, so it goes on holding the site to all that it has said.
void DiskFaults::replace_disks_of_victims(SiteId site) {
  Fates& victims = doomed_->victims;
  if (victims.empty()) return;
  for (const auto& [id, fate] : victims) supervisor_.crash(cluster_.machine(id));
  for (const ServerId id : unexposed_copies(site, victims)) victims[id] = Fate::kRestored;
  std::set<ServerId> faulty = quarantined_of(site);
  faulty.merge(byzantine_of(site));
  std::set<ServerId> held;
  for (const auto& [id, fate] : victims) {
    replace_disk(id, fate);
    faulty.insert(id);
    if (fate != Fate::kRolledBack && !cluster_.machine(id).is_executor()) held.insert(id);
  }
  const auto is_tolerated = [&](ServerId id) { return are_tolerated(faulty, id); };
  doomed_->is_lost = !std::ranges::all_of(faulty, is_tolerated);
  if (is_tolerated({site, 0})) return;
  note_lost(site);
  probe<"site loses more than f disks">();
  if (!byzantine_of(site).empty()) probe<"Byzantine server survives the loss of its site">();
  const Quorums quorums = env_.config.sites[site].quorums();
  if (held.size() + quorums.quorum() > quorums.peers) {
    watch_quarantine(held, cluster_.chain().current().number);
  }
}

void DiskFaults::watch_quarantine(const std::set<ServerId>& servers, std::uint32_t epoch) {
  if (cluster_.chain().current().number > epoch) return;
  for (const ServerId id : servers) {
    if (quarantine_in(cluster_.machine(id).disk().image()) != wire::QUARANTINE_NONE ||
        !cluster_.machine(id).running()) {
      continue;
    }
    return env_.checker.violation("quarantine: server " + to_string(id) +
                                  " takes part in the epoch in which its site has lost its disks");
  }
  env_.events.after(kQuarantineWatch, [this, servers, epoch] { watch_quarantine(servers, epoch); });
}

void DiskFaults::replace_disk(ServerId server, Fate fate) {
  Machine& victim = cluster_.machine(server);
  if (fate == Fate::kWiped) {
    victim.wipe();
    env_.checker.server_lost_memory(server);
    ++lost_disks_.wiped;
  } else {
    victim.restore();
    victim.declare_restored(fate == Fate::kRestored);
    env_.checker.server_rolled_back(server);
    ++lost_disks_.rolled_back;
  }
  draw_loss_of_chain_file(victim);
  lost_.insert(server);
  if (!env_.tell) return;
  env_.tell("the disk of server " + to_string(server), fate == Fate::kWiped ? "is empty"
                                                       : fate == Fate::kRestored
                                                           ? "is a declared copy"
                                                           : "is an undeclared copy");
}

void DiskFaults::return_disk(ServerId server, Disk::Image original) {
  cluster_.machine(server).replace_disk(std::move(original));
  env_.checker.server_regained_disk(server);
  lost_.erase(server);
  if (env_.tell) env_.tell("the disk of server " + to_string(server), "has come back");
}

// A peer knows better only by what its disk holds of the original's last epoch, because it may
// restart at any time.
bool DiskFaults::would_confirm(const epochs::Member& peer, Fate fate, ServerId copy) const {
  const Machine& host = cluster_.host(peer.key);
  const Machine& original = cluster_.machine(copy);
  const Disk::Image& store = fate == Fate::kKept ? host.disk().image() : host.backup();
  const std::uint32_t epoch = epoch_in(original.disk().image());
  if (env_.checker.distrusts(peer.id) || epoch_in(store) != epoch) return true;
  wire::Life remembered;
  if (epoch_in(original.backup()) == epoch) {
    remembered = own_life_in(original.backup()).value_or(wire::OwnLife()).life();
  }
  const wire::Life known = life_of_peer_in(store, copy.server);
  return std::pair(known.since(), known.count()) <=
         std::pair(remembered.since(), remembered.count());
}

std::vector<ServerId> DiskFaults::unexposed_copies(SiteId site, const Fates& fates) const {
  const epochs::Epoch& now = cluster_.chain().current();
  const Quorums quorums = now.config.sites[site].quorums();
  const auto fate_of = [&](ServerId id) { return fates.contains(id) ? fates.at(id) : Fate::kKept; };
  std::vector<epochs::Member> voters = epochs::voters_of(now);
  std::erase_if(voters, [site](const epochs::Member& voter) { return voter.id.site != site; });
  // Such a site readmits its unadmitted stores, which then know nothing.
  const bool heals = std::ranges::count_if(voters, [&](const epochs::Member& voter) {
                       return fate_of(voter.id) == Fate::kKept;
                     }) >= quorums.quorum();
  std::vector<ServerId> copies;
  for (const epochs::Member& copy : voters) {
    if (fate_of(copy.id) != Fate::kRolledBack) continue;
    const auto confirmers = std::ranges::count_if(voters, [&](const epochs::Member& peer) {
      const Fate fate = fate_of(peer.id);
      if (fate == Fate::kWiped || fate == Fate::kRestored) return heals;
      return peer.id != copy.id && would_confirm(peer, fate, copy.id);
    });
    if (!exemptions::copy_is_exposed(quorums, static_cast<std::size_t>(confirmers))) {
      copies.push_back(copy.id);
    }
  }
  return copies;
}

std::optional<SiteId> DiskFaults::lost_site() const {
  return doomed_ && doomed_->is_lost ? std::optional(doomed_->site) : std::nullopt;
}

void DiskFaults::note_lost(SiteId site) {
  lost_sites_.insert(site);
  ever_lost_sites_.insert(site);
}

bool DiskFaults::may_lack_writes(ServerId server) {
  return lost_of(server.site).contains(server) || is_lost(server.site);
}

bool DiskFaults::tolerates_loss_of(SiteId site) const {
  bool is_another_lost = false;
  for (SiteId other = 0; other < env_.config.sites.size(); ++other) {
    is_another_lost = is_another_lost || (other != site && is_site_in_quarantine(other));
  }
  return exemptions::cluster_tolerates_site_loss(env_.config, corruption_.byzantine_site_count(),
                                                 is_another_lost);
}

bool DiskFaults::is_loss_noticed(SiteId site) const {
  const auto has_voted = [this](ServerId id) {
    return cluster_.machine(id).running() && !cluster_.machine(id).is_executor() &&
           cluster_.machine(id).server().executed() >=
               doomed_->backed_up + exemptions::kNoticeableBatches;
  };
  const auto voters = std::ranges::count_if(cluster_.servers_of(site), has_voted);
  return exemptions::cluster_tolerates_site_loss(env_.config, 0, has_silent_site()) &&
         exemptions::loss_is_noticed(env_.config.sites[site], byzantine_of(site).size(),
                                     static_cast<std::size_t>(voters));
}

bool DiskFaults::has_silent_site() const {
  return std::ranges::any_of(cluster_.machines(), [this](const auto& entry) {
    Machine& each = *entry.second;
    return each.running() && !env_.checker.distrusts(entry.first) &&
           each.server().status().site_silence() != wire::SITE_VOTES;
  });
}

void DiskFaults::unmark_recovered() {
  std::erase_if(lost_, [this](ServerId id) {
    return cluster_.machine(id).running() && cluster_.machine(id).server().voting() &&
           !cluster_.machine(id).is_rotten();
  });
}

std::set<ServerId> DiskFaults::lost_of(SiteId site) {
  unmark_recovered();
  std::set<ServerId> lost;
  for (const ServerId& id : lost_) {
    if (id.site == site) lost.insert(id);
  }
  return lost;
}

std::set<ServerId> DiskFaults::tolerable(std::set<ServerId> outside) {
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    if (!exemptions::faults_may_last(lost_site() == site || awaits_readmission(site))) return {};
    const SiteConfig& each = env_.config.sites[site];
    std::set<ServerId> ill = lost_of(site);
    ill.merge(quarantined_of(site));
    std::size_t left_out = 0;
    std::vector<ServerId> spared;
    for (const ServerId& id : outside) {
      if (id.site != site) continue;
      ++left_out;
      if (ill.insert(id).second) spared.push_back(id);
    }
    if (left_out == each.members()) continue;
    for (; !spared.empty(); spared.pop_back()) {
      if (are_tolerated(ill, spared.back())) continue;
      ill.erase(spared.back());
      outside.erase(spared.back());
    }
  }
  return outside;
}

}  // namespace steward::sim
