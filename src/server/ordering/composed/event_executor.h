// Steps the site's agreement, and executes the batches that it commits on the logical machine. It
// passes the machine's outputs to the parts that act on them, and takes and installs snapshots.
// Not thread-safe.
#pragma once

#include <deque>
#include <utility>
#include <vector>

#include "server/ordering/composed/renewal_driver.h"
#include "server/ordering/composed/site_agreement.h"
#include "server/ordering/composed/site_catch_up.h"
#include "server/ordering/composed/site_recovery.h"
#include "server/ordering/flow_control.h"

namespace steward::ordering {

class EventExecutor {
 public:
  // All of them outlive the executor, and none calls it.
  struct Parts {
    SiteAgreement& agreement;
    site::LogicalMachine& machine;
    site::EventQueue& queue;
    FlowControl& flow;
    TimeoutVotes& votes;
    SiteSender& sender;
    RenewalDriver& renewal;
    SiteRecovery& recovery;
    SiteCatchUp& catch_up;
  };

  EventExecutor(const EpochConfig& epoch, Parts parts, step::ReplicatedState state,
                step::Outbox& box)
      : epoch_(epoch), parts_(parts), state_(state), box_(box) {}

  // These three start it, and the second is only for a snapshot that has just been fetched.
  void replay();
  void report_installed(const wire::StableCheckpoint& certificate);
  void resume();

  void step(agreement::Event event);
  void on_fetched(const step::Fetched& fetched);
  // Returns the outputs of the batches that were executed since the last call, replays excepted.
  std::vector<site::LmOutputs> take_outputs() { return std::exchange(outputs_, {}); }
  void check_invariants() const;

 private:
  void follow(const SiteAgreement::Decisions& decisions);
  void report_checkpoints();
  void execute(const agreement::Commit& commit);
  void execute_stalled();
  void forget_ordered(const site::LmOutputs& outputs);
  void act_on(const site::LmOutputs& outputs);
  PageChanges changed_pages();
  void store_wide();
  void fetch_vouched_checkpoint();
  void install(const wire::StableCheckpoint& certificate);
  void act_on_whole_state();

  const EpochConfig& epoch_;
  const Parts parts_;
  const step::ReplicatedState state_;
  step::Outbox& box_;
  bool replaying_ = false;
  std::deque<agreement::CheckpointTaken> unreported_;
  std::vector<site::LmOutputs> outputs_;
};

// Drops from `queue` what the machine has already taken from this link.
void forget_executed_site_data(SiteId site, const site::LogicalMachine& machine,
                               site::EventQueue& queue);

}  // namespace steward::ordering
