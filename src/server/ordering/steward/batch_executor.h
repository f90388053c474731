// Steps the core of the Steward protocol, performs its actions, and has the state execute the
// batches that it orders. It also takes and installs snapshots. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "server/ordering/flow_control.h"
#include "server/ordering/reservation_need.h"
#include "server/ordering/steward/global_renewals.h"
#include "server/ordering/steward/site_messages.h"
#include "server/ordering/steward/update_pool.h"

namespace steward::ordering {

// The form in which a state transfer takes a site's checkpoint. It holds the site message too.
wire::StableCheckpoint certificate_of(const hierarchy::SiteWord& checkpoint);

class BatchExecutor {
 public:
  // All of them outlive the executor, and none calls it.
  struct Parts {
    Transit& transit;
    FlowControl& flow;
    const PromiseGuard& guard;
    SiteMessages& messages;
    UpdatePool& pool;
    GlobalRenewals& renewals;
  };

  // These count the updates that were executed for the first time, and the batches that held any.
  struct NewUpdates {
    std::uint64_t batches = 0;
    std::uint64_t updates = 0;
    std::uint64_t bytes = 0;
  };

  BatchExecutor(const EpochConfig& epoch, Parts parts, step::ReplicatedState state,
                step::Outbox& box)
      : epoch_(epoch), parts_(parts), state_(state), box_(box) {}

  // These four start it, and the third is only for a snapshot that has just been fetched.
  Status open(const std::vector<agreement::Record>& log);
  void replay();
  void report_installed(const wire::StableCheckpoint& certificate);
  void resume();

  void step(hierarchy::Event event);
  // While this is set, the core's requests for ordered batches do not go to other sites.
  void withhold_far_requests(bool withholds) { withholds_far_requests_ = withholds; }
  void on_fetched(const step::Fetched& fetched);
  void send(hierarchy::Send send);
  void send(const hierarchy::SendWord& send);
  // Returns what has been executed since the last call, apart from replays.
  NewUpdates take_new_updates() { return std::exchange(new_updates_, {}); }

  const hierarchy::Core& core() const { return *core_; }
  ReservationNeed& reservation_need() { return reservation_need_; }
  void check_invariants() const;

 private:
  void perform(hierarchy::Actions actions);
  void report_execution();
  void execute(const std::vector<agreement::Commit>& commits);
  void count_new_updates(std::uint64_t updates, std::size_t bytes);
  bool wants(const hierarchy::SiteWord& checkpoint) const;

  const EpochConfig& epoch_;
  const Parts parts_;
  const step::ReplicatedState state_;
  step::Outbox& box_;
  std::unique_ptr<hierarchy::Core> core_;
  ReservationNeed reservation_need_{epoch_, box_};
  bool replaying_ = false;
  bool withholds_far_requests_ = false;
  NewUpdates new_updates_;
  std::deque<hierarchy::Event> unreported_;  // checkpoints and progress
};

}  // namespace steward::ordering
