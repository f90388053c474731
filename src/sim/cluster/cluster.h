// Cluster owns every machine of a simulated run, and finds one by its server's number or key. It
// starts none of them: sim/cluster/supervisor.h does. One thread uses it, and it does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "sim/cluster/machine.h"

namespace steward::sim {

class Cluster {
 public:
  using ToClient = std::function<void(const Machine& from, const step::ToClient& message)>;
  // A twin is a second machine with a server's key. `peers` talk to it instead of the first.
  struct Twin {
    std::unique_ptr<Machine> machine;
    std::shared_ptr<std::set<ServerId>> peers = std::make_shared<std::set<ServerId>>();
  };

  // The constructor makes the machines of the first epoch. All references outlive the cluster.
  Cluster(const Environment& environment, Network& network, Random& random, const DiskModel& disk,
          ToClient to_client);

  // Each server number of the first configuration is a seat. These methods know only the machines
  // that hold the seats now.
  Machine& machine(ServerId server) const { return *machines_.at(server); }
  const std::map<ServerId, std::unique_ptr<Machine>>& machines() const { return machines_; }
  std::vector<ServerId> servers_of(SiteId site) const;
  bool holds_seat(const Machine& host) const;
  // These machines hold no seat, because they are joining, were added or were replaced.
  const std::vector<std::unique_ptr<Machine>>& others() const { return others_; }
  // These methods find every machine but the twins by its key.
  bool has_host(const Bytes& key) const { return hosts_.contains(key); }
  Machine& host(const Bytes& key) const { return *hosts_.at(key); }
  const std::map<Bytes, Machine*>& hosts() const { return hosts_; }

  // This is the longest chain that a server has entered.
  const epochs::Chain& chain() const { return chain_; }
  void set_chain(const epochs::Chain& chain) { chain_ = chain; }
  Machine& add_machine(ServerId id, Identity identity);  // The new machine holds no seat.
  // If `id` is a seat, `host` takes it. From then on the faults of the replaced server strike the
  // new one, and the replaced server's twin is gone.
  void give_seat(ServerId id, Machine& host);

  Twin& add_twin(ServerId server);        // The twin has an empty store that is admitted.
  Twin* find_twin(ServerId server);       // The result is null if the seat has no twin.
  Machine* twin_of(const Machine& host);  // The result is also null if `host` holds no seat.

  // A frame has arrived. It enters the trace, and goes to `receiver` or its twin unless `receiver`
  // is null.
  void deliver(ServerId from, ServerId to, const Frame& frame, Machine* receiver);

  // From now on the cluster shows each server's status to the checker once a second, and records
  // the longest queues of any one machine.
  void start_sampling();
  // From now on the running servers learn within 50 ms that a peer has stopped, or is back.
  void watch_connections();
  std::size_t max_backlog() const { return max_backlog_; }
  std::uint64_t max_queued_events() const { return max_queued_events_; }
  void check_states();  // The checker compares the states of the members that run.

 private:
  std::unique_ptr<Machine> make_machine(ServerId id, Identity identity);
  void sample();

  const Environment& env_;
  Network& network_;
  Random& random_;
  const DiskModel disk_;
  const ToClient to_client_;
  epochs::Chain chain_;
  std::map<ServerId, std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<Machine>> others_;
  std::map<Bytes, Machine*> hosts_;
  std::set<Bytes> lost_;  // The others have been told that these have stopped.
  std::map<ServerId, Twin> twins_;
  std::vector<std::unique_ptr<Machine>> former_twins_;  // Queued events may still refer to them.
  std::size_t max_backlog_ = 0;
  std::uint64_t max_queued_events_ = 0;
};

}  // namespace steward::sim
