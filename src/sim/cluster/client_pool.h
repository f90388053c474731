// ClientPool owns the clients of a simulated run and their connections, and carries the messages
// between them and the servers. One thread uses it, and it does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "sim/attacks/bad_client.h"
#include "sim/cluster/cluster.h"
#include "sim/workloads/lease_users.h"
#include "sim/workloads/restored_start.h"
#include "sim/workloads/site_clients.h"
#include "sim/world_options.h"

namespace steward::sim {

class CollectionUsers;
class GatewayPool;
class MessageUsers;

class ClientPool {
 public:
  // All references but `options` outlive the pool. No client sends a request before start().
  ClientPool(const Environment& environment, Network& network, const Cluster& cluster,
             const WorldOptions& options);
  ~ClientPool();

  void start();
  // This replaces start(): the users start when an operator of this site has restored a snapshot.
  // `earlier_use` is as for RestoredStart.
  void start_with_restore(SiteId site, std::optional<Random> earlier_use);
  bool is_restoring() const { return is_restoring_; }
  // A change of the configuration that cannot wait is about to end the restore, if there is one.
  void expect_end_of_restore() {
    if (restore_) restore_->expect_end();
  }
  void stop();        // Requests that are under way go on.
  bool idle() const;  // It ignores the clients that a Byzantine site deceives.

  SiteClients& clients(SiteId site) const { return *clients_.at(site); }
  // Those of the sites come first. Gateways that move have further ones.
  const std::vector<std::unique_ptr<SiteClients>>& all_clients() const { return clients_; }
  void deceive(SiteId site);  // All clients whose home it is are deceived from now on.
  const std::vector<std::unique_ptr<BadClient>>& bad_clients() const { return bad_clients_; }
  const LeaseUsers& lease_users() const { return lease_users_; }
  const MessageUsers* message_users() const { return message_users_.get(); }  // It may be null.
  const CollectionUsers* collection_users() const { return collection_users_.get(); }  // Likewise.
  bool has_moving_gateways() const { return clients_.size() > env_.config.sites.size(); }
  bool has_followers() const { return message_users_ || collection_users_; }

  // The server with this key has started or stopped. A message in flight is lost with its
  // connection.
  void connect(const Bytes& server);
  void disconnect(const Bytes& server);
  step::ConnectionId new_connection() { return next_connection_++; }  // No client uses it.
  void carry_to_client(const Machine& from, const step::ToClient& message);

  // These apply DropAnswers and ResetConnections of sim/faults/fault_plan.h, and 0 ends each. Bad
  // clients suffer from neither.
  void drop_answers_to_reads(std::uint32_t percent) { drop_percent_ = percent; }
  void reset_connections(std::uint32_t percent) { reset_percent_ = percent; }
  void heal();  // It ends both, and restores the connections that have been reset.

 private:
  void add_bad_client(const std::shared_ptr<const crypto::Signer>& key, Duration pause,
                      Random random);
  SiteClients& add_clients(SiteId site, const Workload& workload);
  void add_gateways(const WorldOptions& options);
  // A `group` is a position in all_clients().
  void reconnect(std::size_t group);
  void carry_to_server(std::size_t group, std::size_t process, const Bytes& server,
                       const Frame& frame);
  void carry_to_group(const Machine& from, std::size_t group, const step::ToClient& message);
  void count_client_hop(ServerId from, ServerId to);
  bool strikes(std::uint32_t percent);
  void reset(const Bytes& server);

  const Environment& env_;
  Network& network_;
  const Cluster& cluster_;
  const std::uint32_t processes_;  // No group has more client processes.
  LeaseUsers lease_users_;
  std::vector<std::unique_ptr<SiteClients>> clients_;
  std::vector<std::unique_ptr<BadClient>> bad_clients_;
  std::unique_ptr<GatewayPool> gateways_;  // It is null unless a workload needs gateways.
  std::unique_ptr<MessageUsers> message_users_;
  std::unique_ptr<CollectionUsers> collection_users_;
  std::unique_ptr<RestoredStart> restore_;
  bool is_restoring_ = false;
  bool has_stopped_ = false;
  // This maps the key of each running server to the connection of the first group's first process.
  // The connections of the other processes follow it, and then those of the following groups.
  std::map<Bytes, step::ConnectionId> connections_;
  step::ConnectionId next_connection_ = 1;
  Random losses_;
  std::uint32_t drop_percent_ = 0;
  std::uint32_t reset_percent_ = 0;
  std::set<Bytes> reconnecting_;  // These servers are running, but their connections were reset.
};

}  // namespace steward::sim
