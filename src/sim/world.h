// A whole cluster in virtual time: machines, network, clients, checker. Deterministic in its
// options. One thread; does not move.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/ambush.h"
#include "sim/attacks.h"
#include "sim/bad_client.h"
#include "sim/fault_plan.h"
#include "sim/lease_users.h"
#include "sim/reconfigurer.h"
#include "sim/restored_start.h"
#include "sim/site_clients.h"

namespace steward::sim {

struct WorldOptions {
  std::uint64_t seed = 1;
  Crypto crypto = Crypto::kIdeal;
  std::uint32_t rules = kNewestRules;  // with which the cluster begins
  NewStateMachine service = {};        // in place of the key-value store
  Workload workload;
  std::uint32_t bad_clients = 0;  // bad_client.h
  Costs costs;
  DiskModel disk;
  // More may lie than the cluster tolerates. Agreement may break then, and the checker says so.
  bool beyond_tolerance = false;
  Duration bad_client_pause = 20ms;  // between its turns
  state::ClientTable::Limits table = {};
  bool skips_spare_votes = false;
  std::optional<replica::Admission::Limits> admission = {};
  bool throttles = false;
  std::size_t bad_client_bytes = 0;
  std::optional<Testbed> testbed = {};  // in place of the links of the cluster file
  std::uint32_t cores = 0;              // that all servers share; 0: each has its own
  std::uint32_t lease_users = 0;        // of each site (lease_users.h)
  bool has_burst_of_deadlines = false;
  WallClocks clocks = {};
  // What happens, for people to read, as it happens.
  std::function<void(Duration at, const std::string& what)> tell;
};

// Disks that held something, and hold nothing, something damaged or something older since.
struct LostDisks {
  std::uint32_t wiped = 0;
  std::uint32_t damaged = 0;
  std::uint32_t rolled_back = 0;
  std::uint32_t rotted = 0;  // these keep their log
};

class World {
 public:
  // Everything starts at virtual time 0; clients ask from start_clients on.
  static Result<std::unique_ptr<World>> make(const ClusterConfig& config,
                                             const WorldOptions& options);

  Duration now() const { return events_.now(); }
  void run_for(Duration duration) { events_.run_until(events_.now() + duration); }

  void start_clients();
  // Instead of that: the users start when an operator of this site has restored a snapshot.
  void start_with_restore(SiteId site);
  bool is_restoring() const { return is_restoring_; }
  void stop_clients();  // what is under way goes on
  // Runs until no client waits, no key has a deadline and all servers that run have executed the
  // same history, which is compared; at most for `bound`. False, and a violation, when that was not
  // enough.
  bool settle(Duration bound);

  // A server that crashed twice comes back with its second Restart.
  void inject(const Fault& fault);
  void schedule(const FaultPlan& plan);
  // All servers of the site start again at once: on empty disks, or on their backups.
  enum class Disks { kEmpty, kBackups, kDeclaredBackups };
  // `executors_too` is false if only the trusted nodes lose theirs.
  void lose_site(SiteId site, Disks disks, bool executors_too = true);
  void heal();  // restarts, reconnects and calms everything
  // The same for all servers but these, among those healed. Whole sites outside stay cut.
  void heal_all_but(const std::set<ServerId>& outside);
  // Without those of them that have to be well while others of their site have lost their memory
  // and are not readmitted: not more than f of a site are left, but where it is all of it.
  std::set<ServerId> bearable(std::set<ServerId> outside);
  // From now on these servers are Byzantine and of one mind: at most f of a site in a run, unless
  // it goes beyond what is tolerated.
  void corrupt(const std::vector<ServerId>& servers, std::vector<StrategyPtr> strategies);
  void corrupt(const std::vector<ServerId>& servers, StrategyPtr strategy);
  // The same for all servers of a site, of at most F in a run, under wide pbft. Its clients may be
  // told anything, unless they require cross-site answers.
  void corrupt_site(SiteId site, StrategyPtr strategy);
  std::optional<SiteId> lost_site() const;                              // by its fault plan
  bool lies(SiteId site) const { return lying_sites_.contains(site); }  // as a whole
  bool deceives_clients(SiteId site) const { return lies(site) && !config_.cross_site_answers; }
  SiteSeal seal_of(SiteId site) const;
  // From now on there are two of this server, the second with an empty disk; each peer talks to
  // one of them, and whom to is drawn anew after each `interval`. The server counts as Byzantine.
  void make_twins(ServerId server, Duration interval);

  // Up to f servers of each site with pbft or executors, and under wide pbft mostly all of F sites,
  // with attacks drawn from the seed; one more of each in a run beyond what is tolerated. Says
  // which and how. With `first_site`, the first site is the one that lies, if any may.
  std::vector<std::string> corrupt_at_random(bool first_site = false);

  // --- Changes of the configuration (world_epochs.cc). config() stays the first one, and
  // machines() are those that have its servers' numbers now.
  Reconfigurer& reconfigurer();  // The first call makes it, and follows any corruption.
  const epochs::Chain& chain() const { return chain_; }  // the longest that a server has entered
  // Starts the server with this key, if the change adds one.
  void invite(std::shared_ptr<const crypto::Signer> key, const epochs::Proposal& proposal);
  void dismiss(const Bytes& key);  // stops it for good
  // The present members of the site start on clean machines, with their stored key folders.
  void rebuild_site(SiteId site);
  bool has_host(const Bytes& key) const { return hosts_.contains(key); }
  Machine& host(const Bytes& key) const { return *hosts_.at(key); }
  using Hear = std::function<void(wire::EpochReply)>;
  void ask_as_client(SiteId site, const Bytes& member, const wire::EpochRequest& request,
                     Hear hear);
  void after(Duration delay, std::function<void()> work) { events_.after(delay, std::move(work)); }
  void tell(const std::string& what) const {
    if (tell_) tell_(events_.now(), what);
  }
  const ClusterKeys& keys() const { return keys_; }
  bool has_lying_site() const { return !lying_sites_.empty(); }
  // Whether its fault plan has it lose all its disks.
  bool is_doomed(SiteId site) const { return doomed_ && doomed_->site == site; }

  Machine& machine(ServerId server) { return *machines_.at(server); }
  std::vector<ServerId> servers_of(SiteId site) const;
  SiteClients& clients(SiteId site) { return *clients_.at(site); }
  const std::map<ServerId, std::unique_ptr<Machine>>& machines() const { return machines_; }
  const std::vector<std::unique_ptr<SiteClients>>& all_clients() const { return clients_; }
  const std::vector<std::unique_ptr<BadClient>>& bad_clients() const { return bad_clients_; }
  const LeaseUsers& lease_users() const { return lease_users_; }
  Network& network() { return network_; }
  const Network& network() const { return network_; }
  Checker& checker() { return checker_; }
  const Checker& checker() const { return checker_; }
  const ClusterConfig& config() const { return config_; }
  const EventQueue& events() const { return events_; }
  std::uint64_t trace_hash() const { return trace_.hash(); }
  std::size_t max_backlog() const { return max_backlog_; }  // of one machine, sampled
  const LostDisks& lost_disks() const { return lost_disks_; }
  std::uint64_t max_queued_events() const { return max_queued_events_; }

 private:
  World(const ClusterConfig& config, const WorldOptions& options, ClusterKeys keys);

  void deliver(ServerId from, ServerId to, const Frame& frame);
  void carry_to_server(SiteId site, std::size_t process, const Bytes& server, const Frame& frame);
  void carry_to_site(const Machine& from, SiteId site, const step::ToClient& message);
  void count_client_hop(ServerId from, ServerId to);
  void carry_to_client(const Machine& from, const step::ToClient& message);
  void add_bad_client(std::shared_ptr<const crypto::Signer> key, Duration pause, Random random);
  void start(ServerId server) { start(machine(server)); }
  void crash(ServerId server) { crash(machine(server)); }
  void start(Machine& host);
  void crash(Machine& host);
  Machine* twin_of(const Machine& host);
  void watch_epochs(SiteId site);
  std::unique_ptr<Machine> make_machine(ServerId id, Identity identity);
  Checker& checker_of(const epochs::Chain& chain);
  void enter(const epochs::EpochPtr& entered);
  void on_end(Machine& host, step::Then then);
  bool holds_seat(const Machine& host) const;
  Machine* receiver_of(ServerId from, ServerId to, const Bytes& frame);
  void on_refused(Machine& sender, const Machine& by);
  void draw_loss_of_chain_file(Machine& host);
  bool is_left_behind(const Machine& host) const;
  void supply_chain_files();
  bool epochs_are_settled();
  void ask_as_member(Machine& asker, const step::Question& question);
  void ask(ServerId from, const Bytes& key, const Bytes& member, const wire::EpochRequest& request,
           Hear hear);
  bool carry_answer(const Machine& from, const step::ToClient& message);
  void distrust(ServerId server);
  void distrust_site(SiteId site);
  std::vector<std::string> corrupt_sites_at_random(bool first_site);
  void watch_disks(const epochs::EpochPtr& epoch);
  bool quorum_holds(const epochs::Epoch& epoch, SiteId site, Sequence batch);
  void draw_twin_sides(ServerId server, Duration interval);
  void sample();
  bool settled();

  struct Loop {
    RestartLoop how;
    bool down = false;
    EventQueue::EventId next;
  };
  void run_loop(const RestartLoop& loop);
  void turn_loop(ServerId server);
  void hold(ServerId server);     // down …
  void release(ServerId server);  // … until released as often
  void heal_server(ServerId server);
  void start_others();
  void pause(ServerId server, bool on);
  void apply(const SetNetwork& fault) { network_.set_faults(fault.faults); }
  void apply(const Crash& fault) { hold(fault.server); }
  void apply(const Restart& fault) { release(fault.server); }
  void apply(const RestartLoop& fault) { run_loop(fault); }
  void apply(const Pause& fault) { pause(fault.server, fault.on); }
  void apply(const SlowCpu& fault) { machine(fault.server).slow_cpu(fault.times); }
  void apply(const SlowDisk& fault) { machine(fault.server).slow_disk(fault.times); }
  void apply(const SlowLinks& fault) { network_.slow_links(fault.server, fault.times); }
  void apply(const SetClock& fault) { machine(fault.server).set_clock(fault.percent); }
  void apply(const JumpClock& fault) { machine(fault.server).jump_clock(fault.by); }
  void apply(const Backup& fault);
  void apply(const Wipe& fault);
  void apply(const Rollback& fault);
  void apply(const FailDisk& fault);
  void apply(const LoseDisk& fault);
  void apply(const Rot& fault);
  void apply(const RaiseRules& fault);
  bool can_bear_loss_of(ServerId server);
  void reload(ServerId server);
  void apply(const BackUpSite& fault);
  void apply(const LoseSite& fault);
  void apply(const DeclareGone& fault);
  void replace_disks(SiteId site, Disks disks, bool executors_too);
  bool can_bear_loss_of(SiteId site);
  bool has_silent_site();
  void declare_gone_while_outside();
  std::set<ServerId> lost_of(SiteId site);
  // Whether no more of them are trusted nodes, executors or servers than their site tolerates.
  bool are_tolerated(const std::set<ServerId>& faulty, ServerId like) const;
  void apply(const Ambush& fault) { ambushes_.lay(fault); }
  void apply(const CutSite& fault);
  void apply(const Block& fault);

  const ClusterConfig config_;
  const Costs costs_;
  const std::uint32_t beyond_;  // how many may lie in a site, and how many sites, beside f and F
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
  LeaseUsers lease_users_;
  std::map<ServerId, std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<Machine>> others_;  // that join, were added or were replaced
  std::vector<std::unique_ptr<Machine>> former_twins_;
  std::map<Bytes, Machine*> hosts_;  // all but twins, by their keys
  std::set<Bytes> gone_;             // They never start again.
  epochs::Chain chain_;
  std::unique_ptr<Reconfigurer> reconfigurer_;
  std::map<step::ConnectionId, std::pair<ServerId, Hear>> questions_;  // with where the asker is
  std::map<std::pair<Bytes, Bytes>, Duration> next_dial_;  // by sender and refusing receiver
  std::vector<std::unique_ptr<SiteClients>> clients_;
  std::vector<std::unique_ptr<BadClient>> bad_clients_;
  std::unique_ptr<RestoredStart> restore_;
  bool is_restoring_ = false;
  bool has_stopped_clients_ = false;
  // To each running server, by its key, the connection of the first process of the first site.
  // Those of the other processes follow it, and then those of the following sites.
  std::map<Bytes, step::ConnectionId> connections_;
  step::ConnectionId next_connection_ = 1;
  const std::uint32_t processes_;
  // The second of each pair of twins, and the peers that talk to it.
  struct Twin {
    std::unique_ptr<Machine> machine;
    std::shared_ptr<std::set<ServerId>> peers = std::make_shared<std::set<ServerId>>();
  };
  std::map<ServerId, Twin> twins_;
  DiskModel disk_;
  Random adversary_random_;
  std::set<SiteId> lying_sites_;
  std::set<SiteId> cut_sites_;
  std::map<ServerId, std::uint32_t> down_;    // crashed how often
  std::map<ServerId, std::uint32_t> paused_;  // how often
  std::set<ServerId> failed_;                 // stopped, since their disks failed
  std::set<ServerId> lost_;                   // lost their memory, and maybe readmitted since
  std::map<ServerId, Loop> loops_;
  // The site that the plan loses as a whole. Its servers lose no disks of their own.
  struct Doomed {
    SiteId site = 0;
    Sequence backed_up = 0;
    bool is_bearable = false;
    bool is_lost = false;
  };
  std::optional<Doomed> doomed_;
  std::set<ServerId> outside_;  // not healed for the liveness phase
  LostDisks lost_disks_;
  std::size_t max_backlog_ = 0;
  std::uint64_t max_queued_events_ = 0;
};

}  // namespace steward::sim
