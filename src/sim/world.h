// World runs a whole cluster in virtual time, with its network, clients and checker. It owns the
// parts and connects them. Equal options give equal runs. One thread uses it, and it does not move.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/attacks/corruption.h"
#include "sim/cluster/client_pool.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/epoch_driver.h"
#include "sim/cluster/supervisor.h"
#include "sim/faults/ambush.h"
#include "sim/faults/disk_faults.h"
#include "sim/faults/fault_injector.h"
#include "sim/workloads/reconfigurer.h"
#include "sim/world_options.h"

namespace steward::sim {

// A phase has a premise if it must bring a situation about before it can demand anything of it.
struct Phase {
  std::string name;
  Duration begun{0};
  std::uint64_t events_before = 0;
  bool has_missed_premise = false;
  std::vector<std::string> notes = {};  // They help to explain a violation.
};

class World {
 public:
  // All servers start at virtual time 0. Clients send nothing before start_clients().
  static Result<std::unique_ptr<World>> make(const ClusterConfig& config,
                                             const WorldOptions& options);

  Duration now() const { return events_.now(); }
  void run_for(Duration duration) { events_.run_until(events_.now() + duration); }
  void after(Duration delay, std::function<void()> work) { events_.after(delay, std::move(work)); }
  void tell(const std::string& what) const {
    if (tell_) tell_(events_.now(), what);
  }

  void before_each_event(std::function<void()> guard) { events_.before_each(std::move(guard)); }

  void begin_phase(std::string name) {
    if (events_.executed() == 0) phases_.clear();
    phases_.push_back({std::move(name), now(), events_.executed()});
  }
  void miss_premise() { phases_.back().has_missed_premise = true; }
  void note(std::string text) { phases_.back().notes.push_back(std::move(text)); }
  const std::vector<Phase>& phases() const { return phases_; }  // The last is the current one.

  // Under light load, the users' waits must meet the bound of checks/failover_bound.h.
  void set_light_load(bool is_light) { has_light_load_ = is_light; }
  bool has_light_load() const { return has_light_load_; }

  void start_clients() { client_pool_.start(); }
  void stop_clients();  // It also stops the reconfigurer. Requests that are under way go on.
  // It runs until no client waits, no key has a deadline and all running servers have executed the
  // same history, and then compares their states. If `bound` is too short for that, it reports a
  // violation and returns false.
  bool settle(Duration bound);
  // The first call makes the operator who changes the configuration. It must follow any corruption.
  Reconfigurer& reconfigurer();

  // Scenarios use these methods of the parts all the time.
  void inject(const Fault& fault) { faults_.inject(fault); }
  void heal() { faults_.heal(); }
  template <class OneOrMoreStrategies>
  void corrupt(const std::vector<ServerId>& servers, OneOrMoreStrategies strategies) {
    corruption_.corrupt(servers, std::move(strategies));
  }
  Machine& machine(ServerId server) { return cluster_.machine(server); }
  const std::map<ServerId, std::unique_ptr<Machine>>& machines() const {
    return cluster_.machines();
  }
  const epochs::Chain& chain() const { return cluster_.chain(); }
  SiteClients& clients(SiteId site) { return client_pool_.clients(site); }

  const Cluster& cluster() const { return cluster_; }
  ClientPool& client_pool() { return client_pool_; }
  const ClientPool& client_pool() const { return client_pool_; }
  Supervisor& supervisor() { return supervisor_; }
  Corruption& corruption() { return corruption_; }
  const Corruption& corruption() const { return corruption_; }
  DiskFaults& disk_faults() { return disk_faults_; }
  const DiskFaults& disk_faults() const { return disk_faults_; }
  FaultInjector& faults() { return faults_; }
  EpochDriver& epoch_driver() { return epoch_driver_; }

  bool runs_store() const { return runs_store_; }          // and no service of WorldOptions
  const ClusterConfig& config() const { return config_; }  // It stays that of the first epoch.
  const ClusterKeys& keys() const { return keys_; }
  Network& network() { return network_; }
  const Network& network() const { return network_; }
  Checker& checker() { return checker_; }
  const Checker& checker() const { return checker_; }
  const EventQueue& events() const { return events_; }
  std::uint64_t trace_hash() const { return trace_.hash(); }
  std::uint64_t received_bytes() const { return trace_.bytes(); }

 private:
  World(const ClusterConfig& config, const WorldOptions& options, ClusterKeys keys);

  // The order of these members is part of what a seed means. It decides the forks of `random_`, and
  // the order of the events that constructors schedule for the same time.
  const ClusterConfig config_;
  const bool runs_store_;
  const Costs costs_;
  const std::function<void(Duration at, const std::string& what)> tell_;
  const ClusterKeys keys_;
  const wire::Domain domain_;
  Random random_;
  EventQueue events_;
  Trace trace_;
  Checker checker_;
  Network network_;
  Ambushes ambushes_;
  SharedCores cores_;
  Environment environment_;
  Cluster cluster_;
  ClientPool client_pool_;
  Supervisor supervisor_;
  Corruption corruption_;
  DiskFaults disk_faults_;
  FaultInjector faults_;
  EpochDriver epoch_driver_;
  std::unique_ptr<Reconfigurer> reconfigurer_;
  std::vector<Phase> phases_ = {Phase{.name = "faults"}};
  bool has_light_load_ = false;
};

}  // namespace steward::sim
