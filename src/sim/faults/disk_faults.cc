#include "sim/faults/disk_faults.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "common/probe.h"

namespace steward::sim {
namespace {

// Other sites notice the loss of a site that has voted for this many batches which its disks lack.
constexpr Sequence kNoticeableBatches = 4;
constexpr Duration kSiteRestart = 1s;
constexpr Duration kReloadTime = 50ms;
constexpr Duration kRebuildTime = 1s;  // Messages to the lost machines are gone by then.

}  // namespace

void DiskFaults::apply(const Backup& fault) {
  if (is_doomed(fault.server.site)) return;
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

bool DiskFaults::tolerates_loss_of(ServerId server) {
  if (is_doomed(server.site)) return false;
  std::set<ServerId> faulty = lost_of(server.site);
  for (const auto& [id, machine] : cluster_.machines()) {
    if (id.site == server.site && env_.checker.distrusts(id)) faulty.insert(id);
  }
  faulty.insert(server);
  return are_tolerated(faulty, server);
}

bool DiskFaults::are_tolerated(const std::set<ServerId>& faulty, ServerId like) const {
  const SiteConfig& site = env_.config.sites[like.site];
  const bool of_executors = site.is_executor(like.server);
  const auto is_alike = [&](ServerId id) { return site.is_executor(id.server) == of_executors; };
  return std::ranges::count_if(faulty, is_alike) <=
         (of_executors ? site.executor_faults : site.faults);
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
  if (!victim.disk().damaged() && victim.disk().image() == before) return;
  ++*count;
  draw_loss_of_chain_file(victim);
  if (fault.how == LoseDisk::How::kRolledBack) {
    env_.checker.server_rolled_back(fault.server);
    const bool only_crashes = !env_.config.sites[fault.server.site].quorums().byzantine;
    if (only_crashes || fault.is_declared) {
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
    if (is_doomed(fault.site)) doomed_->is_tolerated = tolerates_loss_of(fault.site);
    for (const ServerId id : servers) supervisor_.hold(id);
    return;
  }
  if (is_doomed(fault.site) && doomed_->is_tolerated) {
    probe<"whole site loses its disks">();
    for (const ServerId id : servers) supervisor_.crash(cluster_.machine(id));
    const bool executors_too =
        env_.config.sites[fault.site].has_executors() && random_.below(2) == 0;
    replace_disks(fault.site, fault.restores ? Disks::kDeclaredBackups : Disks::kEmpty,
                  executors_too);
    doomed_->is_lost = true;
  }
  for (const ServerId id : servers) supervisor_.release(id);
}

std::optional<SiteId> DiskFaults::lost_site() const {
  return doomed_ && doomed_->is_lost ? std::optional(doomed_->site) : std::nullopt;
}

// A Byzantine server could replay what its site has forgotten:
// docs/protocols/state-loss.md#recovering-a-site.
bool DiskFaults::tolerates_loss_of(SiteId site) const {
  const std::vector<ServerId> servers = cluster_.servers_of(site);
  const auto is_byzantine = [this](ServerId id) { return env_.checker.distrusts(id); };
  const auto has_voted = [this](ServerId id) {
    return cluster_.machine(id).running() && !cluster_.machine(id).is_executor() &&
           cluster_.machine(id).server().executed() >= doomed_->backed_up + kNoticeableBatches;
  };
  return corruption_.byzantine_site_count() < env_.config.site_faults && !has_silent_site() &&
         std::ranges::none_of(servers, is_byzantine) &&
         std::ranges::count_if(servers, has_voted) >= env_.config.sites[site].quorums().quorum();
}

bool DiskFaults::has_silent_site() const {
  return std::ranges::any_of(cluster_.machines(), [this](const auto& entry) {
    Machine& each = *entry.second;
    return each.running() && !env_.checker.distrusts(entry.first) &&
           each.server().status().site_silence() != wire::SITE_VOTES;
  });
}

std::set<ServerId> DiskFaults::lost_of(SiteId site) {
  std::erase_if(lost_, [this](ServerId id) {
    return cluster_.machine(id).running() && cluster_.machine(id).server().voting() &&
           !cluster_.machine(id).is_rotten();
  });
  std::set<ServerId> lost;
  for (const ServerId& id : lost_) {
    if (id.site == site) lost.insert(id);
  }
  return lost;
}

std::set<ServerId> DiskFaults::tolerable(std::set<ServerId> outside) {
  // A lost site may still count among the F faulty sites, and its servers among the f.
  if (lost_site()) return {};
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    const SiteConfig& each = env_.config.sites[site];
    std::set<ServerId> ill = lost_of(site);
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
