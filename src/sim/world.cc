#include "sim/world.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "service/audit/audited_service.h"
#include "service/kv/kv_store.h"
#include "sim/durability.h"
#include "sim/naive_account.h"

namespace steward::sim {
namespace {

constexpr Duration kSampleInterval{1'000'000};
constexpr Duration kSettleStep{50'000};
constexpr Duration kBadClientsAfterRestoreBegins = 200ms;

// Adversaries draw apart from the world, so that one without is the same world otherwise.
constexpr std::uint64_t kAdversarySeed = 0xadce54a21eULL;
constexpr std::uint64_t kLeaseSeed = 0x1ea5eULL;
constexpr std::uint64_t kBadClientSeed = 0xbadc11e27ULL;

// Of the service's hash table; the same in every run.
constexpr kv::HashKey kHashKey{};

// What servers run, and what the checker compares their answers with.
NewStateMachine state_machines(const ClusterConfig& config, const ClusterKeys& keys) {
  if (!config.accountability.enabled) return [] { return std::make_unique<kv::KvStore>(kHashKey); };
  const auto& operators = keys.directory->operators;
  const audit::AuditOptions options{{operators.begin(), operators.end()},
                                    config.accountability.history,
                                    config.accountability.memory_bytes};
  return [options] {
    return std::make_unique<audit::AuditedService>(std::make_unique<kv::KvStore>(kHashKey),
                                                   options);
  };
}

std::unique_ptr<StateMachine> reference(const ClusterConfig& config, const NewStateMachine& own) {
  if (own) return own();
  if (config.accountability.enabled) return std::make_unique<NaiveAccount>();
  return std::make_unique<kv::KvStore>(kHashKey);
}

}  // namespace

Result<std::unique_ptr<World>> World::make(const ClusterConfig& config,
                                           const WorldOptions& options) {
  auto keys = make_keys(config, options.crypto, options.seed, options.bad_clients, options.rules);
  if (!keys) return keys.error();
  return std::unique_ptr<World>(new World(config, options, std::move(*keys)));
}

World::World(const ClusterConfig& config, const WorldOptions& options, ClusterKeys keys)
    : config_(config),
      costs_(options.costs),
      beyond_(options.beyond_tolerance ? 1 : 0),
      tell_(options.tell),
      keys_(std::move(keys)),
      domain_{keys_.directory->cluster_id().str(), config_.epoch},
      random_(options.seed),
      checker_(keys_.directory, domain_, reference(config_, options.service),
               options.table.sessions),
      network_(
          config_, events_, random_.fork(),
          [this](ServerId from, ServerId to, const Frame& f) { deliver(from, to, f); },
          [this](ServerId from, ServerId to, const Frame& f) {
            if (Machine* receiver = receiver_of(from, to, *f)) receiver->receive_damaged(from, f);
          }),
      ambushes_(
          config_, events_, [this](const Fault& fault) { inject(fault); },
          [this](const std::string& what) {
            if (tell_) tell_(events_.now(), what);
          }),
      cores_(options.cores),
      environment_{config_,
                   keys_,
                   domain_,
                   costs_,
                   events_,
                   trace_,
                   checker_,
                   ambushes_,
                   options.service ? options.service : state_machines(config_, keys_),
                   {},
                   [this](Machine& host, step::Then then) { on_end(host, then); },
                   [this](const epochs::Chain& chain) -> Checker& { return checker_of(chain); },
                   [this](Machine& asker, const step::Question& question) {
                     ask_as_member(asker, question);
                   },
                   options.table,
                   options.skips_spare_votes,
                   options.admission,
                   options.throttles,
                   options.bad_client_bytes,
                   options.cores > 0 ? &cores_ : nullptr,
                   options.clocks},
      lease_users_(environment_, Random(options.seed ^ kLeaseSeed), options.has_burst_of_deadlines),
      chain_(keys_.first_epoch(config_)),
      processes_(options.workload.processes),
      disk_(options.disk),
      adversary_random_(options.seed ^ kAdversarySeed) {
  if (options.testbed) network_.use_testbed(*options.testbed);
  if (tell_) {
    environment_.tell = [this](const std::string& who, const std::string& what) {
      tell_(events_.now(), who + " " + what);
    };
    checker_.on_violation(
        [this](const std::string& what) { tell_(events_.now(), "VIOLATION " + what); });
  }
  watch_disks(chain_.epochs().front());
  network_.lose([this](ServerId from, ServerId to, const Bytes& frame) {
    return ambushes_.withholds(from, to, frame);
  });
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    clients_.push_back(std::make_unique<SiteClients>(
        site, environment_, options.workload,
        [this, site](std::size_t process, const Bytes& to, const Frame& frame) {
          carry_to_server(site, process, to, frame);
        }));
    for (std::uint32_t i = 0; i < options.lease_users; ++i) lease_users_.add(*clients_.back());
    for (ServerIndex index = 0; index < config_.sites[site].members(); ++index) {
      const ServerId id{site, index};
      machines_[id] = make_machine(id, {keys_.servers.at(id), chain_});
    }
  }
  Random bad(options.seed ^ kBadClientSeed);
  for (const auto& key : keys_.bad_clients)
    add_bad_client(key, options.bad_client_pause, bad.fork());
  for (const auto& [id, machine] : machines_) start(id);
  events_.after(kSampleInterval, [this] { sample(); });
}

void World::add_bad_client(std::shared_ptr<const crypto::Signer> key, Duration pause,
                           Random random) {
  const auto carry = [this, key, id = next_connection_++](ServerId to, const Frame& frame) {
    events_.after(config_.topology.local.latency, [this, key, id, to, frame] {
      trace_.add(Trace::Event::kClient);
      trace_.add(*frame);
      machine(to).receive_from_client(id, key->public_key(), frame);
    });
  };
  bad_clients_.push_back(std::make_unique<BadClient>(key, environment_, pause, random, carry));
}

void World::start_clients() {
  for (const auto& clients : clients_) clients->start();
  for (const auto& client : bad_clients_) client->start();
}

// Bad clients begin during the restore, and may end it.
void World::start_with_restore(SiteId site) {
  is_restoring_ = true;
  const auto start_users = [this] {
    is_restoring_ = false;
    if (has_stopped_clients_) return;
    for (const auto& clients : clients_) clients->start();
  };
  restore_ = std::make_unique<RestoredStart>(
      environment_, clients(site), !bad_clients_.empty() || deceives_clients(site), start_users);
  restore_->start();
  events_.after(kBadClientsAfterRestoreBegins, [this] {
    if (has_stopped_clients_) return;
    for (const auto& client : bad_clients_) client->start();
  });
}

void World::stop_clients() {
  has_stopped_clients_ = true;
  if (reconfigurer_) reconfigurer_->stop();
  for (const auto& clients : clients_) clients->stop();
  for (const auto& client : bad_clients_) client->stop();
}

bool World::settle(Duration bound) {
  const Duration end = events_.now() + bound;
  while (!settled()) {
    if (events_.now() >= end) {
      checker_.violation(
          "liveness: after " + std::to_string(bound.count() / 1'000'000) +
          " s without faults clients still wait, servers still differ or keys have not expired");
      return false;
    }
    supply_chain_files();
    run_for(kSettleStep);
  }
  for (const epochs::Member& member : chain_.current().members()) {
    Machine& each = host(member.key);
    if (!each.running()) continue;
    replica::Server& server = each.server();
    if (!each.is_trusted_node()) {
      each.checker().server_at(member.id, server.executed(), server.state_digest());
    }
    each.checker().server_status(member.id, server.status());
  }
  return true;
}

bool World::settled() {
  if (checker_.has_deadlines()) return false;
  for (SiteId site = 0; site < clients_.size(); ++site) {
    if (!deceives_clients(site) && !clients_[site]->idle()) return false;
  }
  return epochs_are_settled() && std::ranges::all_of(hosts_, [this](const auto& entry) {
           Machine& each = *entry.second;
           return !each.running() || each.is_corrupt() || is_left_behind(each) ||
                  (each.server().executed() == checker_.agreed() &&
                   !each.server().waits_for_repair() && !each.is_rotten());
         });
}

Machine* World::twin_of(const Machine& host) {
  const auto twin = twins_.find(host.id());
  return twin != twins_.end() && holds_seat(host) ? twin->second.machine.get() : nullptr;
}

void World::start(Machine& host) {
  if (host.running() || gone_.contains(host.key())) return;
  host.start();
  if (!host.running()) return;
  if (Machine* twin = twin_of(host); twin != nullptr && !twin->running()) twin->start();
  connections_[host.key()] = next_connection_;
  next_connection_ += clients_.size() * processes_;
  for (const auto& clients : clients_) {
    if (clients->talks_to(host.key())) clients->connected(host.key());
  }
}

void World::crash(Machine& host) {
  if (!host.running()) return;
  host.crash(random_);
  if (Machine* twin = twin_of(host)) twin->crash(random_);
  connections_.erase(host.key());
  for (const auto& clients : clients_) {
    if (clients->talks_to(host.key())) clients->disconnected(host.key());
  }
}

void World::distrust(ServerId server) {
  trace_.add(Trace::Event::kFault);
  checker_.distrust(server);
  std::uint32_t liars = 0;
  for (const auto& [id, machine] : machines_) {
    if (id.site == server.site && checker_.distrusts(id)) ++liars;
  }
  const SiteConfig& site = config_.sites[server.site];
  const bool bearable =
      site.holds_state(server.server) && site.holders().byzantine && liars <= site.holders().faults;
  if (!bearable && !lies(server.site)) distrust_site(server.site);
}

void World::distrust_site(SiteId site) {
  checker_.sites().distrust(site);
  lying_sites_.insert(site);
  if (deceives_clients(site)) clients_[site]->are_deceived();
  const bool bearable =
      config_.wide == WideProtocol::kPbft && lying_sites_.size() <= config_.site_faults;
  STEWARD_CHECK(bearable || beyond_ > 0);
}

void World::watch_disks(const epochs::EpochPtr& epoch) {
  checker_.of_epoch(epoch->number).count_clocks_as(epoch->config);
  checker_.of_epoch(epoch->number)
      .sites()
      .look_at_disks(
          [this, epoch](SiteId site, Sequence batch) { return quorum_holds(*epoch, site, batch); });
}

// Those who lie or have forgotten count as if they did: they are the f that a quorum allows for.
// So do those who have left the epoch, and have erased its log.
bool World::quorum_holds(const epochs::Epoch& epoch, SiteId site, Sequence batch) {
  const SiteConfig& each = epoch.config.sites[site];
  std::uint32_t holders = 0;
  for (ServerIndex index = 0; index < each.servers.size(); ++index) {
    const ServerId id{site, index};
    const Machine& one = host(epoch.keys->sites[site].servers[index]);
    const bool is_excused = checker_.of_epoch(epoch.number).distrusts(id) || lost_.contains(id) ||
                            one.epoch() > epoch.number;
    const bool holds = one.epoch() == epoch.number && holds_batch(one.disk(), each.protocol, batch);
    holders += is_excused || holds ? 1U : 0U;
  }
  return holders >= each.quorums().quorum();
}

void World::corrupt_site(SiteId site, StrategyPtr strategy) {
  distrust_site(site);
  corrupt(servers_of(site), std::move(strategy));
}

SiteSeal World::seal_of(SiteId site) const {
  SiteSeal seal{domain_, keys_.directory->sites[site].site, {}};
  for (const auto& [id, share] : keys_.shares) {
    if (id.site == site) seal.shares.push_back(share);
  }
  return seal;
}

void World::corrupt(const std::vector<ServerId>& servers, std::vector<StrategyPtr> strategies) {
  const auto adversary =
      std::make_shared<Adversary>(config_, adversary_random_.fork(), std::move(strategies));
  for (const ServerId server : servers) {
    distrust(server);
    machine(server).corrupt(adversary);
  }
}

void World::corrupt(const std::vector<ServerId>& servers, StrategyPtr strategy) {
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::move(strategy));
  corrupt(servers, std::move(strategies));
}

std::vector<std::string> World::corrupt_sites_at_random(bool first_site) {
  std::vector<std::string> told;
  const bool may_lie = config_.wide == WideProtocol::kPbft && config_.site_faults > 0;
  if (!may_lie || (adversary_random_.below(4) == 0 && !first_site)) return told;
  const std::uint64_t first = adversary_random_.below(config_.sites.size());
  for (std::uint32_t left = first_site ? 1 : config_.site_faults + beyond_; left > 0; --left) {
    const auto site = static_cast<SiteId>(first_site ? 0 : (first + left) % config_.sites.size());
    std::vector<StrategyPtr> strategies;
    strategies.push_back(draw_site_strategy(seal_of(site), config_, adversary_random_));
    if (config_.cross_site_answers) {
      strategies.push_back(deceive_clients(static_cast<Deceit>(adversary_random_.below(4))));
    }
    std::string line = "byzantine: all of site " + std::to_string(site);
    for (const StrategyPtr& strategy : strategies) line += ", " + strategy->name();
    told.push_back(std::move(line));
    distrust_site(site);
    corrupt(servers_of(site), std::move(strategies));
  }
  return told;
}

std::vector<std::string> World::corrupt_at_random(bool first_site) {
  std::vector<std::string> told = corrupt_sites_at_random(first_site);
  const auto corrupt_with = [&](const std::vector<ServerId>& servers) {
    const auto draw =
        machine(servers.front()).is_executor() ? draw_executor_strategies : draw_strategies;
    auto strategies = draw(config_, *keys_.directory, adversary_random_);
    std::string line = "byzantine:";
    for (const ServerId server : servers) line += " " + to_string(server);
    for (const StrategyPtr& strategy : strategies) line += ", " + strategy->name();
    told.push_back(std::move(line));
    corrupt(servers, std::move(strategies));
  };
  const bool one_mind = adversary_random_.below(2) == 0;
  std::vector<ServerId> all;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const Quorums each = config_.sites[site].holders();
    if (!each.byzantine || each.faults == 0 || lies(site)) continue;
    const auto first = static_cast<ServerIndex>(adversary_random_.below(each.peers));
    std::vector<ServerId> liars;
    const std::uint64_t some = 1 + adversary_random_.below(each.faults + beyond_);
    for (std::uint64_t left = adversary_random_.below(4) == 0 ? 0 : some; left > 0; --left) {
      const auto place = static_cast<ServerIndex>((first + liars.size()) % each.peers);
      liars.push_back({site, config_.sites[site].first_holder() + place});
    }
    if (!liars.empty() && adversary_random_.below(6) == 0) {
      make_twins(liars.back(), adversary_random_.between(200ms, 5s));
      told.push_back("byzantine: twins of " + to_string(liars.back()));
      liars.pop_back();
    }
    if (liars.empty()) continue;
    if (one_mind && !config_.sites[site].has_executors()) {
      all.insert(all.end(), liars.begin(), liars.end());
    } else {
      corrupt_with(liars);
    }
  }
  if (!all.empty()) corrupt_with(all);
  return told;
}

void World::make_twins(ServerId server, Duration interval) {
  distrust(server);
  Twin& twin = twins_[server];
  // Only the first is known to clients.
  twin.machine =
      std::make_unique<Machine>(server, Identity{keys_.servers.at(server), chain_}, environment_,
                                disk_, network_, [](const step::ToClient&) {});
  const auto face = [&](bool second) {
    std::vector<StrategyPtr> strategies;
    strategies.push_back(make_face(twin.peers, second));
    return std::make_shared<Adversary>(config_, adversary_random_.fork(), std::move(strategies));
  };
  machine(server).corrupt(face(false));
  twin.machine->corrupt(face(true));
  draw_twin_sides(server, interval);
  if (machine(server).running()) twin.machine->start();
}

void World::draw_twin_sides(ServerId server, Duration interval) {
  if (!twins_.contains(server)) return;  // It has been replaced.
  std::set<ServerId>& second = *twins_.at(server).peers;
  second.clear();
  for (const auto& [id, machine] : machines_) {
    if (id != server && adversary_random_.below(2) == 0) second.insert(id);
  }
  events_.after(interval, [this, server, interval] { draw_twin_sides(server, interval); });
}

void World::deliver(ServerId from, ServerId to, const Frame& frame) {
  trace_.add(Trace::Event::kMessage);
  trace_.add(static_cast<std::uint64_t>(events_.now().count()));
  trace_.add((std::uint64_t{from.site} << 48) ^ (std::uint64_t{from.server} << 32) ^
             (std::uint64_t{to.site} << 16) ^ to.server);
  trace_.add(*frame);
  Machine* receiver = receiver_of(from, to, *frame);
  if (receiver == nullptr) return;
  if (receiver->running()) receiver->checker().server_heard(from, *frame);
  Machine* twin = twin_of(*receiver);
  const bool second = twin != nullptr && twins_.at(to).peers->contains(from);
  (second ? twin : receiver)->receive(from, frame);
}

void World::carry_to_server(SiteId site, std::size_t process, const Bytes& server,
                            const Frame& frame) {
  const auto connection = connections_.find(server);
  if (connection == connections_.end()) return;
  Machine& to = host(server);
  const ServerId from = clients(site).beside(process);
  const auto arrival = network_.carry_for_client(from, to.id(), frame->size());
  if (!arrival) return;
  events_.at(*arrival, [=, this, &to, id = connection->second] {
    const auto open = connections_.find(to.key());
    if (open == connections_.end() || open->second != id) return;
    count_client_hop(from, to.id());
    trace_.add(Trace::Event::kClient);
    trace_.add(*frame);
    to.receive_from_client(id + std::size_t{site} * processes_ + process,
                           keys_.clients[site]->public_key(), frame);
  });
}

void World::carry_to_client(const Machine& from, const step::ToClient& message) {
  if (carry_answer(from, message)) return;
  for (const auto& client : bad_clients_) {
    if (message.client != client->public_key()) continue;
    if (!from.is_corrupt()) client->receive(from.id(), message.message.reply());
    return;
  }
  for (SiteId site = 0; site < clients_.size(); ++site) {
    if (clients(site).talks_to(from.key())) carry_to_site(from, site, message);
  }
}

// Only if the message is meant for the clients of that site.
void World::carry_to_site(const Machine& from, SiteId site, const step::ToClient& message) {
  const auto connection = connections_.find(from.key());
  if (connection == connections_.end()) return;
  const bool to_all = message.connection == 0;
  if (to_all && message.client != keys_.clients[site]->public_key()) return;
  const step::ConnectionId first = connection->second + std::size_t{site} * processes_;
  for (std::size_t process = 0; process < processes_; ++process) {
    const bool is_meant = to_all ? clients(site).is_for(process, message.message.reply())
                                 : message.connection == first + process;
    if (!is_meant) continue;
    const ServerId to = clients(site).beside(process);
    const auto arrival = network_.carry_for_client(from.id(), to, message.message.ByteSizeLong());
    if (!arrival) continue;
    events_.at(*arrival, [=, this, &from, id = connection->second, carried = message.message] {
      const auto open = connections_.find(from.key());
      if (open == connections_.end() || open->second != id) return;
      count_client_hop(from.id(), to);
      clients(site).receive(process, from.key(), carried);
    });
  }
}

void World::count_client_hop(ServerId from, ServerId to) {
  Hops hops = events_.hops();
  hops.wide += network_.is_wide(from, to) ? 1U : 0U;
  events_.set_hops(hops);
}

void World::sample() {
  for (const auto& [id, machine] : machines_) {
    if (!machine->running()) continue;
    max_backlog_ = std::max(max_backlog_, machine->backlog());
    max_queued_events_ =
        std::max(max_queued_events_, std::uint64_t{machine->server().status().queued_events()});
    if (machine->is_member()) machine->checker().server_status(id, machine->server().status());
  }
  events_.after(kSampleInterval, [this] { sample(); });
}

}  // namespace steward::sim
