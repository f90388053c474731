#include "sim/cluster/cluster.h"

#include <algorithm>
#include <utility>

namespace steward::sim {
namespace {

constexpr Duration kSampleInterval{1'000'000};
constexpr Duration kRedialInterval = 50ms;

}  // namespace

Cluster::Cluster(const Environment& environment, Network& network, Random& random,
                 const DiskModel& disk, ToClient to_client)
    : env_(environment),
      network_(network),
      random_(random),
      disk_(disk),
      to_client_(std::move(to_client)),
      chain_(env_.keys.first_epoch(env_.config)) {
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    for (ServerIndex index = 0; index < env_.config.sites[site].members(); ++index) {
      const ServerId id{site, index};
      machines_[id] = make_machine(id, {env_.keys.servers.at(id), chain_});
      if (env_.is_founded) machines_[id]->skip_founding();
    }
  }
}

std::unique_ptr<Machine> Cluster::make_machine(ServerId id, Identity identity) {
  const Bytes key = identity.signer->public_key();
  auto made = std::make_unique<Machine>(
      id, std::move(identity), env_, disk_, network_,
      [this, key](const step::ToClient& message) { to_client_(host(key), message); });
  hosts_[key] = made.get();
  return made;
}

std::vector<ServerId> Cluster::servers_of(SiteId site) const {
  std::vector<ServerId> servers;
  for (const auto& [id, machine] : machines_) {
    if (id.site == site) servers.push_back(id);
  }
  return servers;
}

bool Cluster::holds_seat(const Machine& host) const {
  const auto seat = machines_.find(host.id());
  return seat != machines_.end() && seat->second.get() == &host;
}

Machine& Cluster::add_machine(ServerId id, Identity identity) {
  return *others_.emplace_back(make_machine(id, std::move(identity)));
}

void Cluster::give_seat(ServerId id, Machine& host) {
  const auto seat = machines_.find(id);
  if (seat == machines_.end() || seat->second.get() == &host) return;
  seat->second->mend();
  network_.transport().end_attack(id);
  std::swap(seat->second, *std::ranges::find(others_, &host, &std::unique_ptr<Machine>::get));
  if (auto twin = twins_.extract(id)) {
    former_twins_.push_back(std::move(twin.mapped().machine));
    if (former_twins_.back()->running()) former_twins_.back()->crash(random_);
  }
}

Cluster::Twin& Cluster::add_twin(ServerId server) {
  Twin& twin = twins_[server];
  // Clients know only the first machine, so the twin's answers go nowhere.
  twin.machine = std::make_unique<Machine>(server, Identity{env_.keys.servers.at(server), chain_},
                                           env_, disk_, network_, [](const step::ToClient&) {});
  twin.machine->skip_founding();
  return twin;
}

Cluster::Twin* Cluster::find_twin(ServerId server) {
  const auto twin = twins_.find(server);
  return twin == twins_.end() ? nullptr : &twin->second;
}

Machine* Cluster::twin_of(const Machine& host) {
  const auto twin = twins_.find(host.id());
  return twin != twins_.end() && holds_seat(host) ? twin->second.machine.get() : nullptr;
}

void Cluster::deliver(ServerId from, ServerId to, const Frame& frame, Machine* receiver) {
  env_.trace.add(Trace::Event::kMessage);
  env_.trace.add(static_cast<std::uint64_t>(env_.events.now().count()));
  env_.trace.add((std::uint64_t{from.site} << 48) ^ (std::uint64_t{from.server} << 32) ^
                 (std::uint64_t{to.site} << 16) ^ to.server);
  env_.trace.add(*frame);
  if (receiver == nullptr) return;
  if (receiver->running()) receiver->checker().server_heard(from, *frame);
  Machine* twin = twin_of(*receiver);
  const bool second = twin != nullptr && twins_.at(to).peers->contains(from);
  (second ? twin : receiver)->receive(from, frame);
}

void Cluster::start_sampling() {
  env_.events.after(kSampleInterval, [this] { sample(); });
}

void Cluster::sample() {
  for (const auto& [id, machine] : machines_) {
    if (!machine->running()) continue;
    max_backlog_ = std::max(max_backlog_, machine->backlog());
    max_queued_events_ =
        std::max(max_queued_events_, std::uint64_t{machine->server().status().queued_events()});
    if (machine->is_member()) machine->checker().server_status(id, machine->server().status());
  }
  env_.events.after(kSampleInterval, [this] { sample(); });
}

// Even servers that are cut off learn it, so the news also comes where it is of no use.
void Cluster::watch_connections() {
  env_.events.after(kRedialInterval, [this] { watch_connections(); });
  for (const auto& [key, peer] : hosts_) {
    const bool is_lost = !peer->running();
    if (is_lost ? !lost_.insert(key).second : lost_.erase(key) == 0) continue;
    for (const auto& [unused, other] : hosts_) {
      if (other == peer || !other->running() || !other->is_member()) continue;
      const auto id = chain_.epochs().at(other->epoch())->keys->find_server(key);
      if (id) other->lose_peer(*id, is_lost);
    }
  }
}

void Cluster::check_states() {
  for (const epochs::Member& member : chain_.current().members()) {
    Machine& each = host(member.key);
    if (!each.running()) continue;
    replica::Server& server = each.server();
    if (!each.is_trusted_node()) {
      each.checker().server_at(member.id, server.executed(), server.state_digest());
    }
    each.checker().server_status(member.id, server.status());
  }
}

}  // namespace steward::sim
