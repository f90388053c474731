// How a world does to its machines and network what a fault plan says, and mends it.

#include <algorithm>

#include "common/probe.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

// Other sites notice the loss of a site that has voted for so many batches which its disks lack.
constexpr Sequence kNoticeableBatches = 4;
constexpr Duration kSiteRestart = 1s;
constexpr Duration kOperatorPause = 500ms;
constexpr Duration kReloadTime = 50ms;

}  // namespace

void World::inject(const Fault& fault) {
  trace_.add(Trace::Event::kFault);
  if (tell_) tell_(events_.now(), "FAULT " + to_string(fault));
  std::visit([this](const auto& each) { apply(each); }, fault);
}

void World::schedule(const FaultPlan& plan) {
  for (const Episode& episode : plan.episodes) {
    if (const auto* loss = std::get_if<LoseSite>(&episode.fault)) doomed_ = Doomed{loss->site};
    events_.after(episode.from, [this, fault = episode.fault] { inject(fault); });
    const auto end = ended(episode.fault);
    if (!end || episode.kept) continue;
    events_.after(episode.until, [this, fault = *end] { inject(fault); });
  }
}

void World::apply(const CutSite& fault) {
  network_.cut_site(fault.site, fault.cut);
  if (fault.cut) {
    cut_sites_.insert(fault.site);
  } else {
    cut_sites_.erase(fault.site);
  }
}

void World::apply(const Backup& fault) {
  if (is_doomed(fault.server.site)) return;
  machine(fault.server).back_up();
  checker_.server_backed_up(fault.server);
}

void World::apply(const Wipe& fault) {
  hold(fault.server);
  machine(fault.server).wipe();
  machine(fault.server).lose_chain_file();
  checker_.server_lost_memory(fault.server);
  lost_.insert(fault.server);
}

void World::apply(const Rollback& fault) {
  hold(fault.server);
  machine(fault.server).restore();
  machine(fault.server).lose_chain_file();
  checker_.server_rolled_back(fault.server);
  lost_.insert(fault.server);
}

void World::apply(const FailDisk& fault) {
  const ServerId server = fault.server;
  if (fault.on) {
    machine(server).fail_disk([this, server] {
      if (tell_) tell_(events_.now(), "server " + to_string(server) + " stops: its disk failed");
      failed_.insert(server);
      hold(server);
    });
  } else {
    machine(server).mend_disk();
    if (failed_.erase(server) > 0) release(server);
  }
}

bool World::can_bear_loss_of(ServerId server) {
  if (is_doomed(server.site)) return false;
  std::set<ServerId> faulty = lost_of(server.site);
  for (const auto& [id, machine] : machines_) {
    if (id.site == server.site && checker_.distrusts(id)) faulty.insert(id);
  }
  faulty.insert(server);
  return are_tolerated(faulty, server);
}

bool World::are_tolerated(const std::set<ServerId>& faulty, ServerId like) const {
  const SiteConfig& site = config_.sites[like.site];
  const bool of_executors = site.is_executor(like.server);
  const auto is_alike = [&](ServerId id) { return site.is_executor(id.server) == of_executors; };
  return std::ranges::count_if(faulty, is_alike) <=
         (of_executors ? site.executor_faults : site.faults);
}

void World::apply(const Rot& fault) {
  if (checker_.distrusts(fault.server) || !can_bear_loss_of(fault.server)) return;
  bool hit = false;
  for (std::uint32_t i = 0; i < fault.nodes; ++i) hit = machine(fault.server).rot(random_) || hit;
  if (!hit) return;
  lost_.insert(fault.server);
  ++lost_disks_.rotted;
  probe<"bits flip in a server's records">();
  if (tell_) tell_(events_.now(), "records of server " + to_string(fault.server) + " are damaged");
  if (fault.restarts) reload(fault.server);
}

void World::apply(const RaiseRules& fault) {
  const auto try_again = [this, fault] {
    if (checker_.rules().is(Rules::newest()) || deceives_clients(fault.site)) return;
    events_.after(kOperatorPause, [this, fault] { apply(fault); });
  };
  if (is_restoring_) return try_again();  // The raise would end the restore.
  for (const auto& [key, host] : hosts_) host->expect_rules(Rules::newest());
  clients(fault.site).raise_rules(Rules::newest(), [try_again](const Result<Bytes>&) {
    try_again();
  });
}

void World::reload(ServerId server) {
  hold(server);
  events_.after(kReloadTime, [this, server] { release(server); });
}

void World::apply(const LoseDisk& fault) {
  Machine& victim = machine(fault.server);
  hold(fault.server);
  if (!can_bear_loss_of(fault.server)) return;
  lost_.insert(fault.server);
  const Disk::Image before = victim.disk().image();
  const char* what = "";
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
    checker_.server_rolled_back(fault.server);
    const bool only_crashes = !config_.sites[fault.server.site].quorums().byzantine;
    if (only_crashes || fault.is_declared) {
      probe<"restore of a disk is declared">();
      victim.declare_restored();
    }
  } else {
    probe<"server loses its disk">();
    checker_.server_lost_memory(fault.server);
  }
  if (tell_) tell_(events_.now(), "the disk of server " + to_string(fault.server) + " " + what);
}

std::vector<ServerId> World::servers_of(SiteId site) const {
  std::vector<ServerId> servers;
  for (const auto& [id, machine] : machines_) {
    if (id.site == site) servers.push_back(id);
  }
  return servers;
}

void World::lose_site(SiteId site, Disks disks, bool executors_too) {
  trace_.add(Trace::Event::kFault);
  if (tell_) tell_(events_.now(), "FAULT site " + std::to_string(site) + " loses its memory");
  for (const ServerId id : servers_of(site)) hold(id);
  // Connections end with their processes; here what is on its way would reach the next ones.
  run_for(kSiteRestart);
  replace_disks(site, disks, executors_too);
  for (const ServerId id : servers_of(site)) release(id);
}

void World::replace_disks(SiteId site, Disks disks, bool executors_too) {
  checker_.site_lost_memory(site);
  for (const ServerId id : servers_of(site)) {
    Machine& each = machine(id);
    if (each.is_executor() && !executors_too) continue;
    disks == Disks::kEmpty ? each.wipe() : each.restore();
    draw_loss_of_chain_file(each);
    if (disks == Disks::kDeclaredBackups) each.declare_restored();
  }
}

void World::apply(const BackUpSite& fault) {
  for (const ServerId id : servers_of(fault.site)) machine(id).back_up();
  if (is_doomed(fault.site)) doomed_->backed_up = checker_.agreed();
}

void World::apply(const LoseSite& fault) {
  const std::vector<ServerId> servers = servers_of(fault.site);
  if (fault.on) {
    if (is_doomed(fault.site)) doomed_->is_bearable = can_bear_loss_of(fault.site);
    for (const ServerId id : servers) hold(id);
    return;
  }
  if (is_doomed(fault.site) && doomed_->is_bearable) {
    probe<"whole site loses its disks">();
    for (const ServerId id : servers) crash(id);
    const bool executors_too = config_.sites[fault.site].has_executors() && random_.below(2) == 0;
    replace_disks(fault.site, fault.restores ? Disks::kDeclaredBackups : Disks::kEmpty,
                  executors_too);
    doomed_->is_lost = true;
  }
  for (const ServerId id : servers) release(id);
}

std::optional<SiteId> World::lost_site() const {
  return doomed_ && doomed_->is_lost ? std::optional(doomed_->site) : std::nullopt;
}

// A Byzantine server could replay what its site has forgotten:
// docs/protocols/state-loss.md#recovering-a-site.
bool World::can_bear_loss_of(SiteId site) {
  const std::vector<ServerId> servers = servers_of(site);
  const auto lies = [this](ServerId id) { return checker_.distrusts(id); };
  const auto has_voted = [this](ServerId id) {
    return machine(id).running() && !machine(id).is_executor() &&
           machine(id).server().executed() >= doomed_->backed_up + kNoticeableBatches;
  };
  return lying_sites_.size() < config_.site_faults && !has_silent_site() &&
         std::ranges::none_of(servers, lies) &&
         std::ranges::count_if(servers, has_voted) >= config_.sites[site].quorums().quorum();
}

bool World::has_silent_site() {
  return std::ranges::any_of(machines_, [this](const auto& entry) {
    Machine& each = *entry.second;
    return each.running() && !checker_.distrusts(entry.first) &&
           each.server().status().site_silence() != wire::SITE_VOTES;
  });
}

void World::apply(const DeclareGone& fault) {
  const crypto::Signer& key = *keys_.clients.front();
  for (const epochs::Member& member : chain_.current().members()) {
    const ServerId id = member.id;
    Machine* each = hosts_.at(member.key);
    const bool has_lost_state =
        lost_of(id.site).contains(id) || (is_doomed(id.site) && doomed_->is_lost);
    if (!each->running() || has_lost_state) continue;
    const wire::WaitStatus wait = each->server().status().wait();
    const bool waits = fault.server ? id.site == fault.site &&
                                          std::ranges::count(wait.servers(), *fault.server) > 0
                                    : std::ranges::count(wait.sites(), fault.site) > 0;
    if (!waits) continue;
    wire::ClientMessage message;
    wire::GoneRequest& request = *message.mutable_gone_request();
    request.set_site(fault.site);
    if (fault.server) request.set_server(*fault.server);
    request.add_runs(wait.run());
    const wire::Domain domain =
        wire::domain_of(*chain_.epochs()[each->epoch()]->keys, config_.epoch);
    request.set_signature(key.sign(wire::gone_statement(domain, request)));
    each->receive_from_client(next_connection_++, key.public_key(),
                              std::make_shared<const Bytes>(message.SerializeAsString()));
  }
}

// As an operator would, for as long as these servers stay away.
void World::declare_gone_while_outside() {
  if (outside_.empty()) return;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const std::vector<ServerId> servers = servers_of(site);
    const auto is_outside = [this](ServerId id) { return outside_.contains(id); };
    if (std::ranges::all_of(servers, is_outside)) apply(DeclareGone{site});
    for (const ServerId id : servers) {
      if (is_outside(id)) apply(DeclareGone{site, id.server});
    }
  }
  events_.after(kOperatorPause, [this] { declare_gone_while_outside(); });
}

// Those who lost their memory and were not readmitted yet, or whose records are not repaired yet.
std::set<ServerId> World::lost_of(SiteId site) {
  std::erase_if(lost_, [this](ServerId id) {
    return machine(id).running() && machine(id).server().voting() && !machine(id).is_rotten();
  });
  std::set<ServerId> lost;
  for (const ServerId& id : lost_) {
    if (id.site == site) lost.insert(id);
  }
  return lost;
}

std::set<ServerId> World::bearable(std::set<ServerId> outside) {
  // The site that was lost may still count as one of the F faulty ones, and its servers among the
  // f.
  if (lost_site()) return {};
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const SiteConfig& each = config_.sites[site];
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

void World::apply(const Block& fault) {
  for (const ServerId& from : fault.from) {
    for (const ServerId& to : fault.to) network_.block(from, to, fault.on);
  }
}

void World::pause(ServerId server, bool on) {
  std::uint32_t& times = paused_[server];
  if (!on && times == 0) return;
  times += on ? 1 : -1U;
  machine(server).pause(times > 0);
}

void World::hold(ServerId server) {
  ++down_[server];
  crash(server);
}

void World::release(ServerId server) {
  std::uint32_t& times = down_[server];
  if (times > 0) --times;
  if (times == 0) start(server);
}

void World::run_loop(const RestartLoop& how) {
  const auto running = loops_.find(how.server);
  if (running != loops_.end()) {
    events_.cancel(running->second.next);
    const bool down = running->second.down;
    loops_.erase(running);
    if (down) release(how.server);
  }
  if (!how.on) return;
  loops_[how.server].how = how;
  turn_loop(how.server);
}

void World::turn_loop(ServerId server) {
  Loop& loop = loops_.at(server);
  loop.down = !loop.down;
  // At least some time passes with each turn.
  const Duration next = std::max(loop.down ? loop.how.down : loop.how.up, Duration(1));
  loop.next = events_.after(next, [this, server] { turn_loop(server); });
  if (loop.down) {
    hold(server);
  } else {
    release(server);
  }
}

void World::heal_server(ServerId server) {
  run_loop({server, Duration(0), Duration(0), false});
  down_.erase(server);
  failed_.erase(server);
  paused_.erase(server);
  machine(server).mend();
  start(server);
}

// A start may exchange two machines, but adds none.
void World::start_others() {
  for (const auto& other : others_) start(*other);
}

void World::heal() {
  trace_.add(Trace::Event::kFault);
  if (tell_) tell_(events_.now(), "FAULT everything is healed");
  ambushes_.lift_all();
  network_.heal();
  cut_sites_.clear();
  outside_.clear();
  for (const auto& [id, machine] : machines_) heal_server(id);
  start_others();
}

void World::heal_all_but(const std::set<ServerId>& outside) {
  trace_.add(Trace::Event::kFault);
  ambushes_.lift_all();
  std::set<ServerId> core;
  for (const auto& [id, machine] : machines_) {
    if (!outside.contains(id)) core.insert(id);
  }
  if (tell_) {
    std::string left;
    for (const ServerId& each : outside) left += " " + to_string(each);
    tell_(events_.now(), "FAULT healed are all" + (left.empty() ? left : " but" + left));
  }
  std::set<ServerId> spared = core;
  for (const auto& other : others_) {
    if (!outside.contains(other->id())) spared.insert(other->id());
  }
  network_.spare(std::move(spared));
  start_others();
  for (const ServerId& server : core) {
    if (cut_sites_.contains(server.site)) apply(CutSite{server.site, false});
    heal_server(server);
  }
  outside_ = outside;
  declare_gone_while_outside();
}

}  // namespace steward::sim
