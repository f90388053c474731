#include "sim/faults/fault_injector.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace steward::sim {
namespace {

constexpr Duration kOperatorPause = 500ms;
constexpr Duration kTimeToExit = 5ms;  // The last messages of a stopping server leave meanwhile.

}  // namespace

void FaultInjector::inject(const Fault& fault) {
  env_.trace.add(Trace::Event::kFault);
  if (env_.tell) env_.tell("FAULT", to_string(fault));
  std::visit([this](const auto& each) { apply(each); }, fault);
}

void FaultInjector::schedule(const FaultPlan& plan) {
  for (const Episode& episode : plan.episodes) {
    if (const auto* loss = std::get_if<LoseSite>(&episode.fault)) disks_.doom(loss->site);
    if (const auto* loss = std::get_if<LoseDisks>(&episode.fault)) disks_.doom(loss->site);
    env_.events.after(episode.from, [this, fault = episode.fault] { inject(fault); });
    const auto end = ended(episode.fault);
    if (!end || episode.kept) continue;
    env_.events.after(episode.until, [this, fault = *end] { inject(fault); });
  }
}

void FaultInjector::apply(const Restart& fault) {
  stop_if_leaving(fault.server);
  supervisor_.release(fault.server);
}

void FaultInjector::apply(const Terminate& fault) {
  Machine& host = cluster_.machine(fault.server);
  if (!host.running() || leaving_.contains(fault.server)) return supervisor_.hold(fault.server);
  host.leave();
  await_handover(fault.server, env_.events.now() + env_.config.timeouts.view_change);
}

void FaultInjector::await_handover(ServerId server, Duration end) {
  Machine& host = cluster_.machine(server);
  const bool exits =
      host.has_handed_over() || !host.running() || env_.events.now() + kTimeToExit >= end;
  if (exits && host.running()) host.prepare_stop();
  leaving_[server] = env_.events.after(kTimeToExit, [this, server, end, exits] {
    leaving_.erase(server);
    exits ? supervisor_.hold(server) : await_handover(server, end);
  });
}

void FaultInjector::stop_if_leaving(ServerId server) {
  const auto look = leaving_.extract(server);
  if (look.empty()) return;
  env_.events.cancel(look.mapped());
  supervisor_.hold(server);
}

void FaultInjector::apply(const MoveLead& fault) {
  wire::ClientMessage message;
  message.mutable_lead_request()->set_site(fault.site);
  if (fault.server) message.mutable_lead_request()->set_server(*fault.server);
  const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
  for (const epochs::Member& member : cluster_.chain().current().members()) {
    if (fault.server && member.id.site != fault.site) continue;
    Machine& host = cluster_.host(member.key);
    host.receive_from_client(clients_.new_connection(), env_.keys.clients.front()->public_key(),
                             frame);
  }
}

void FaultInjector::apply(const RestartLoop& fault) {
  const auto running = loops_.find(fault.server);
  if (running != loops_.end()) {
    env_.events.cancel(running->second.next);
    const bool down = running->second.down;
    loops_.erase(running);
    if (down) supervisor_.release(fault.server);
  }
  if (!fault.on) return;
  loops_[fault.server].how = fault;
  turn_loop(fault.server);
}

void FaultInjector::turn_loop(ServerId server) {
  Loop& loop = loops_.at(server);
  loop.down = !loop.down;
  // At least some time passes with each turn.
  const Duration next = std::max(loop.down ? loop.how.down : loop.how.up, Duration(1));
  loop.next = env_.events.after(next, [this, server] { turn_loop(server); });
  if (loop.down) {
    supervisor_.hold(server);
  } else {
    supervisor_.release(server);
  }
}

void FaultInjector::apply(const Pause& fault) {
  std::uint32_t& times = paused_[fault.server];
  if (!fault.on && times == 0) return;
  times += fault.on ? 1 : -1U;
  cluster_.machine(fault.server).pause(times > 0);
}

void FaultInjector::apply(const CutSite& fault) {
  network_.cut_site(fault.site, fault.cut);
  if (fault.cut) {
    cut_sites_.insert(fault.site);
  } else {
    cut_sites_.erase(fault.site);
  }
}

void FaultInjector::apply(const Block& fault) {
  for (const ServerId& from : fault.from) {
    for (const ServerId& to : fault.to) network_.block(from, to, fault.on);
  }
}

void FaultInjector::apply(const FailDisk& fault) {
  const ServerId server = fault.server;
  if (fault.on) {
    cluster_.machine(server).fail_disk([this, server] {
      if (env_.tell) env_.tell("server " + to_string(server), "stops: its disk failed");
      failed_.insert(server);
      supervisor_.hold(server);
    });
  } else {
    cluster_.machine(server).mend_disk();
    if (failed_.erase(server) > 0) supervisor_.release(server);
  }
}

void FaultInjector::apply(const Upgrade& /*fault*/) {
  if (!env_.checker.rules().has(Feature::kRestoreIntoEmptyStore)) clients_.expect_end_of_restore();
  std::vector<Machine*> killed;
  for (const auto& [key, host] : cluster_.hosts()) {
    if (host->running()) killed.push_back(host);
    supervisor_.crash(*host);
    host->end_process();
    host->remove_tokens();
  }
  *env_.is_upgraded = true;
  for (Machine* host : killed) supervisor_.start(*host);
}

void FaultInjector::apply(const DeclareGone& fault) {
  for (const epochs::Member& member : cluster_.chain().current().members()) {
    const ServerId id = member.id;
    Machine& each = cluster_.host(member.key);
    if (disks_.may_lack_writes(id) || !each.running()) continue;
    const wire::WaitStatus wait = each.server().status().wait();
    const bool waits = fault.server ? id.site == fault.site &&
                                          std::ranges::count(wait.servers(), *fault.server) > 0
                                    : std::ranges::count(wait.sites(), fault.site) > 0;
    if (!waits) continue;
    wire::ClientMessage message;
    wire::GoneRequest& request = *message.mutable_gone_request();
    request.set_site(fault.site);
    if (fault.server) request.set_server(*fault.server);
    request.add_runs(wait.run());
    const crypto::KeyDirectory& keys = *cluster_.chain().epochs()[each.epoch()]->keys;
    const wire::Domain domain = wire::domain_of(keys, env_.config.epoch);
    for (const auto& key : std::span(env_.keys.clients).first(keys.operators_needed)) {
      request.set_signature(key->sign(wire::gone_statement(domain, request)));
      each.receive_from_client(clients_.new_connection(), key->public_key(),
                               std::make_shared<const Bytes>(message.SerializeAsString()));
    }
  }
}

// An operator would repeat the declarations for as long as these servers stay away.
void FaultInjector::declare_gone_while_outside() {
  if (outside_.empty()) return;
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    const std::vector<ServerId> servers = cluster_.servers_of(site);
    const auto is_outside = [this](ServerId id) { return outside_.contains(id); };
    if (std::ranges::all_of(servers, is_outside)) apply(DeclareGone{site});
    for (const ServerId id : servers) {
      if (is_outside(id)) apply(DeclareGone{site, id.server});
    }
  }
  env_.events.after(kOperatorPause, [this] { declare_gone_while_outside(); });
}

void FaultInjector::heal_server(ServerId server) {
  apply(RestartLoop{server, Duration(0), Duration(0), false});
  stop_if_leaving(server);
  supervisor_.forget_holds(server);
  failed_.erase(server);
  paused_.erase(server);
  cluster_.machine(server).mend();
  supervisor_.start(cluster_.machine(server));
}

void FaultInjector::heal() {
  env_.trace.add(Trace::Event::kFault);
  if (env_.tell) env_.tell("FAULT", "everything is healed");
  env_.ambushes.lift_all();
  network_.heal();
  clients_.heal();
  cut_sites_.clear();
  outside_.clear();
  for (const auto& [id, machine] : cluster_.machines()) heal_server(id);
  supervisor_.start_others();
}

void FaultInjector::heal_all_but(const std::set<ServerId>& outside) {
  env_.trace.add(Trace::Event::kFault);
  env_.ambushes.lift_all();
  std::set<ServerId> core;
  for (const auto& [id, machine] : cluster_.machines()) {
    if (!outside.contains(id)) core.insert(id);
  }
  if (env_.tell) {
    std::string left;
    for (const ServerId& each : outside) left += " " + to_string(each);
    env_.tell("FAULT", "healed are all" + (left.empty() ? left : " but" + left));
  }
  std::set<ServerId> spared = core;
  for (const auto& other : cluster_.others()) {
    if (!outside.contains(other->id())) spared.insert(other->id());
  }
  network_.spare(std::move(spared));
  clients_.heal();
  supervisor_.start_others();
  for (const ServerId& server : core) {
    if (cut_sites_.contains(server.site)) apply(CutSite{server.site, false});
    heal_server(server);
  }
  outside_ = outside;
  declare_gone_while_outside();
}

}  // namespace steward::sim
