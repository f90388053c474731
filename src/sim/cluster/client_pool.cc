#include "sim/cluster/client_pool.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/probe.h"
#include "sim/gateways/gateway_pool.h"
#include "sim/workloads/collection_users.h"
#include "sim/workloads/message_users.h"
#include "wire/sessions.h"

namespace steward::sim {
namespace {

constexpr Duration kBadClientsAfterRestoreBegins = 200ms;
constexpr Duration kLongestReconnection = 200ms;

// These parts have generators of their own, so that they do not shift the other draws of a run.
constexpr std::uint64_t kLeaseSeed = 0x1ea5eULL;
constexpr std::uint64_t kMessageSeed = 0x3e55a9eULL;
constexpr std::uint64_t kCollectionSeed = 0xc011ec7ULL;
constexpr std::uint64_t kGatewaySeed = 0x9a7e3a7ULL;
constexpr std::uint64_t kBadClientSeed = 0xbadc11e27ULL;
constexpr std::uint64_t kLostAnswersSeed = 0x1057a25ULL;

}  // namespace

ClientPool::ClientPool(const Environment& environment, Network& network, const Cluster& cluster,
                       const WorldOptions& options)
    : env_(environment),
      network_(network),
      cluster_(cluster),
      processes_(options.workload.processes),
      lease_users_(env_, Random(options.seed ^ kLeaseSeed), options.has_burst_of_deadlines),
      losses_(options.seed ^ kLostAnswersSeed) {
  const bool has_gateways = options.has_redis_writers || options.has_collection_users ||
                            options.has_message_users || options.patience_of_gateways;
  Workload workload = options.workload;
  if (options.patience_of_gateways) workload.first_process = 0;
  if (has_gateways) workload.other_requests += GatewayPool::kRequestsOfSite;
  workload.other_requests += options.lease_users * LeaseUsers::kScriptsAtOnce;
  for (SiteId site = 0; site < env_.config.sites.size(); ++site) {
    SiteClients& added = add_clients(site, workload);
    for (std::uint32_t i = 0; i < options.lease_users; ++i) lease_users_.add(added);
  }
  Random bad(options.seed ^ kBadClientSeed);
  for (const auto& key : env_.keys.bad_clients) {
    add_bad_client(key, options.bad_client_pause, bad.fork());
  }
  if (has_gateways) add_gateways(options);
}

SiteClients& ClientPool::add_clients(SiteId site, const Workload& workload) {
  const std::size_t group = clients_.size();
  return *clients_.emplace_back(std::make_unique<SiteClients>(
      site, env_, workload, std::bind_front(&ClientPool::carry_to_server, this, group),
      std::bind_front(&ClientPool::reconnect, this, group)));
}

void ClientPool::add_gateways(const WorldOptions& options) {
  const auto sites = static_cast<SiteId>(env_.config.sites.size());
  gateways_ = std::make_unique<GatewayPool>(env_, Random(options.seed ^ kGatewaySeed),
                                            options.has_redis_writers);
  for (SiteId site = 0; site < sites; ++site) {
    if (!options.patience_of_gateways) {
      gateways_->add(clients(site));
      continue;
    }
    Workload workload{.users = 0,
                      .as_gateway = true,
                      .other_requests = GatewayPool::kRequestsOfSite,
                      .has_windows = true,
                      .first_process = processes_};
    SiteClients& own = add_clients(site, workload);
    workload.first_process = processes_ + 1;
    gateways_->add_moving(own, add_clients(site, workload), *options.patience_of_gateways);
  }
  if (options.has_collection_users) {
    collection_users_ =
        std::make_unique<CollectionUsers>(env_, Random(options.seed ^ kCollectionSeed),
                                          options.has_bursts_of_garbage, options.has_history_users);
    for (SiteId site = 0; site < sites; ++site) {
      collection_users_->add(gateways_->at(site));
    }
  }
  if (!options.has_message_users) return;
  message_users_ = std::make_unique<MessageUsers>(env_, Random(options.seed ^ kMessageSeed),
                                                  options.has_tiny_log);
  for (SiteId site = 0; site < sites; ++site) {
    message_users_->add(site, gateways_->at(site));
  }
}

ClientPool::~ClientPool() = default;

void ClientPool::add_bad_client(const std::shared_ptr<const crypto::Signer>& key, Duration pause,
                                Random random) {
  const auto carry = [this, key, id = new_connection()](ServerId to, const Frame& frame) {
    env_.events.after(env_.config.topology.local.latency, [this, key, id, to, frame] {
      env_.trace.add(Trace::Event::kClient);
      env_.trace.add(*frame);
      cluster_.machine(to).receive_from_client(id, key->public_key(), frame);
    });
  };
  bad_clients_.push_back(std::make_unique<BadClient>(key, env_, pause, random, carry));
}

void ClientPool::start() {
  for (const auto& clients : clients_) clients->start();
  for (const auto& client : bad_clients_) client->start();
}

// Bad clients begin during the restore, and may end it.
void ClientPool::start_with_restore(SiteId site, std::optional<Random> earlier_use) {
  is_restoring_ = true;
  const auto start_users = [this] {
    is_restoring_ = false;
    if (has_stopped_) return;
    for (const auto& clients : clients_) clients->start();
  };
  restore_ = std::make_unique<RestoredStart>(env_, clients(site),
                                             !bad_clients_.empty() || clients(site).is_deceived(),
                                             earlier_use, start_users);
  restore_->start();
  env_.events.after(kBadClientsAfterRestoreBegins, [this] {
    if (has_stopped_) return;
    for (const auto& client : bad_clients_) client->start();
  });
}

void ClientPool::stop() {
  has_stopped_ = true;
  for (const auto& clients : clients_) clients->stop();
  for (const auto& client : bad_clients_) client->stop();
}

void ClientPool::deceive(SiteId site) {
  for (const auto& clients : clients_) {
    if (clients->beside(0).site == site) clients->are_deceived();
  }
}

bool ClientPool::idle() const {
  if (gateways_ && !gateways_->is_idle()) return false;
  if (message_users_ && !message_users_->are_idle()) return false;
  if (collection_users_ && !collection_users_->are_idle()) return false;
  return std::ranges::all_of(clients_,
                             [](const auto& one) { return one->is_deceived() || one->idle(); });
}

void ClientPool::connect(const Bytes& server) {
  reconnecting_.erase(server);
  connections_[server] = next_connection_;
  next_connection_ += clients_.size() * processes_;
  for (const auto& clients : clients_) {
    if (clients->talks_to(server)) clients->connected(server);
  }
}

void ClientPool::disconnect(const Bytes& server) {
  reconnecting_.erase(server);
  connections_.erase(server);
  for (const auto& clients : clients_) {
    if (clients->talks_to(server)) clients->disconnected(server);
  }
}

void ClientPool::reset(const Bytes& server) {
  probe<"message to a client is lost with its connection">();
  disconnect(server);
  reconnecting_.insert(server);
  env_.events.after(losses_.between(1ms, kLongestReconnection), [this, server] {
    if (reconnecting_.contains(server)) connect(server);
  });
}

void ClientPool::heal() {
  drop_percent_ = reset_percent_ = 0;
  for (const Bytes& server : std::exchange(reconnecting_, {})) connect(server);
}

bool ClientPool::strikes(std::uint32_t percent) { return losses_.chance(percent * 10'000); }

// Those clients learn which of the servers that they now talk to are running.
void ClientPool::reconnect(std::size_t group) {
  for (const auto& [key, connection] : connections_) {
    if (clients_[group]->talks_to(key)) clients_[group]->connected(key);
  }
}

void ClientPool::carry_to_server(std::size_t group, std::size_t process, const Bytes& server,
                                 const Frame& frame) {
  const auto connection = connections_.find(server);
  if (connection == connections_.end()) return;
  Machine& to = cluster_.host(server);
  const ServerId from = clients_[group]->beside(process);
  const auto arrival = network_.carry_for_client(from, to.id(), frame->size());
  if (!arrival) return;
  env_.events.at(*arrival, [=, this, &to, id = connection->second] {
    const auto open = connections_.find(to.key());
    if (open == connections_.end() || open->second != id) return;
    count_client_hop(from, to.id());
    env_.trace.add(Trace::Event::kClient);
    env_.trace.add(*frame);
    to.receive_from_client(id + group * processes_ + process,
                           env_.keys.clients[from.site]->public_key(), frame);
  });
}

void ClientPool::carry_to_client(const Machine& from, const step::ToClient& message) {
  for (const auto& client : bad_clients_) {
    if (message.client != client->public_key()) continue;
    if (from.is_corrupt() || message.message.has_holdings()) return;
    client->receive(from.id(), message.message.reply());
    return;
  }
  for (std::size_t group = 0; group < clients_.size(); ++group) {
    if (clients_[group]->talks_to(from.key())) carry_to_group(from, group, message);
  }
}

// The message travels only if it is meant for those clients.
void ClientPool::carry_to_group(const Machine& from, std::size_t group,
                                const step::ToClient& message) {
  SiteClients& own = *clients_[group];
  const auto connection = connections_.find(from.key());
  if (connection == connections_.end()) return;
  const bool to_all = message.connection == 0;
  if (to_all && message.client != own.public_key()) return;
  const step::ConnectionId first = connection->second + group * processes_;
  for (std::size_t process = 0; process < own.processes(); ++process) {
    const bool is_meant = to_all ? own.is_for(process, message.message.reply())
                                 : message.connection == first + process;
    if (!is_meant) continue;
    if (wire::answers_read(message.message) && strikes(drop_percent_)) {
      probe<"answer to a read is dropped">();
      continue;
    }
    const ServerId to = own.beside(process);
    const auto arrival = network_.carry_for_client(from.id(), to, message.message.ByteSizeLong());
    if (!arrival) continue;
    env_.events.at(*arrival, [=, this, &from, id = connection->second, carried = message.message] {
      const auto open = connections_.find(from.key());
      if (open == connections_.end() || open->second != id) return;
      if (strikes(reset_percent_)) return reset(from.key());
      count_client_hop(from.id(), to);
      clients_[group]->receive(process, from.key(), carried);
    });
  }
}

void ClientPool::count_client_hop(ServerId from, ServerId to) {
  Hops hops = env_.events.hops();
  hops.wide += network_.is_wide(from, to) ? 1U : 0U;
  env_.events.set_hops(hops);
}

}  // namespace steward::sim
