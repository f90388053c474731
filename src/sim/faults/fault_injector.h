// FaultInjector applies the faults of sim/faults/fault_plan.h to the machines and the network of a
// simulated run, and heals them. It passes those that lose state to sim/faults/disk_faults.h. One
// thread uses it, and it does not move.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/attacks/corruption.h"
#include "sim/cluster/client_pool.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/supervisor.h"
#include "sim/faults/disk_faults.h"
#include "sim/faults/fault_plan.h"

namespace steward::sim {

class FaultInjector {
 public:
  // All references outlive the injector.
  FaultInjector(const Environment& environment, Network& network, const Cluster& cluster,
                ClientPool& clients, Supervisor& supervisor, const Corruption& corruption,
                DiskFaults& disks)
      : env_(environment),
        network_(network),
        cluster_(cluster),
        clients_(clients),
        supervisor_(supervisor),
        corruption_(corruption),
        disks_(disks) {}

  void inject(const Fault& fault);  // A server that crashed twice returns with its second Restart.
  void schedule(const FaultPlan& plan);
  void heal();  // It restarts and reconnects every server, and ends every other fault.
  // It heals all servers but these, and the links among the healed ones. A site that is outside as
  // a whole stays cut off.
  void heal_all_but(const std::set<ServerId>& outside);

 private:
  struct Loop {
    RestartLoop how;
    bool down = false;
    EventQueue::EventId next;
  };

  void apply(const SetNetwork& fault) { network_.set_faults(fault.faults); }
  void apply(const DropAnswers& fault) { clients_.drop_answers_to_reads(fault.percent); }
  void apply(const ResetConnections& fault) { clients_.reset_connections(fault.percent); }
  void apply(const Crash& fault) { supervisor_.hold(fault.server); }
  void apply(const SlowCpu& fault) { cluster_.machine(fault.server).slow_cpu(fault.times); }
  void apply(const SlowDisk& fault) { cluster_.machine(fault.server).slow_disk(fault.times); }
  void apply(const SlowLinks& fault) { network_.slow_links(fault.server, fault.times); }
  void apply(const SetClock& fault) { cluster_.machine(fault.server).set_clock(fault.percent); }
  void apply(const JumpClock& fault) { cluster_.machine(fault.server).jump_clock(fault.by); }
  void apply(const Ambush& fault) { env_.ambushes.lay(fault); }
  void apply(const Restart& fault);
  void apply(const Terminate& fault);
  void apply(const MoveLead& fault);
  void apply(const RestartLoop& fault);
  void apply(const Pause& fault);
  void apply(const CutSite& fault);
  void apply(const Block& fault);
  void apply(const FailDisk& fault);
  void apply(const Upgrade& fault);
  void apply(const DeclareGone& fault);
  template <class OfDisks>
  void apply(const OfDisks& fault) {
    disks_.apply(fault);
  }

  void await_handover(ServerId server, Duration end);
  void stop_if_leaving(ServerId server);
  void turn_loop(ServerId server);
  void heal_server(ServerId server);
  void declare_gone_while_outside();

  const Environment& env_;
  Network& network_;
  const Cluster& cluster_;
  ClientPool& clients_;
  Supervisor& supervisor_;
  const Corruption& corruption_;
  DiskFaults& disks_;
  std::set<SiteId> cut_sites_;
  std::map<ServerId, std::uint32_t> paused_;  // This counts the pauses that have not ended.
  std::set<ServerId> failed_;                 // These servers stopped because their disks failed.
  std::map<ServerId, Loop> loops_;
  std::map<ServerId, EventQueue::EventId> leaving_;  // Each event is the next look at that server.
  std::set<ServerId> outside_;  // These servers were not healed for the liveness phase.
};

}  // namespace steward::sim
