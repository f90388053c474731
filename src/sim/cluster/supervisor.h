// Supervisor starts and stops the servers of a simulated run, with their twins and their clients'
// connections, and knows which servers must stay down. One thread uses it, and it does not move.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/cluster/client_pool.h"
#include "sim/cluster/cluster.h"

namespace steward::sim {

class Supervisor {
 public:
  // All references outlive the supervisor.
  Supervisor(EventQueue& events, Random& random, Cluster& cluster, ClientPool& clients)
      : events_(events), random_(random), cluster_(cluster), clients_(clients) {}

  void start(Machine& host);  // It ignores holds, but never starts a server that is gone.
  void crash(Machine& host);
  void start_others();  // It starts the machines that hold no seat.

  // A seat's server stays down until it has been released as often as it was held.
  void hold(ServerId server);
  void release(ServerId server);
  void forget_holds(ServerId server) { holds_.erase(server); }  // It does not start the server.

  void dismiss(const Bytes& key);  // The server with this key, if any, stops and is gone for good.
  bool is_gone(const Bytes& key) const { return gone_.contains(key); }
  // A server has ended its own run. It starts again soon, unless it retires or is held.
  void on_end(Machine& host, step::Then then);
  // Whether the server has ended its own run, and the time for its next start has not come yet.
  bool is_reopening(const Bytes& key) const { return reopening_.contains(key); }

 private:
  EventQueue& events_;
  Random& random_;
  Cluster& cluster_;
  ClientPool& clients_;
  std::map<ServerId, std::uint32_t> holds_;
  std::set<Bytes> gone_;
  std::multiset<Bytes> reopening_;
};

}  // namespace steward::sim
