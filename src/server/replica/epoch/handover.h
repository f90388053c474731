// Passes the shared state into and out of a member's epoch (docs/protocols/epochs.md). It
// obtains the initial state, offers states to other members, says whether this member is ready for
// a change, and stores the final state before it votes for the end. Not thread-safe.
#pragma once

#include <functional>
#include <memory>

#include "server/ordering/epoch_config.h"
#include "server/replica/epoch/epoch_exchange.h"
#include "server/replica/epoch/state_offers.h"
#include "server/replica/epoch/state_pull.h"
#include "server/state/execution.h"
#include "server/state/snapshots.h"
#include "server/state/stored_states.h"
#include "server/step/timer_owners.h"
#include "server/verify/inbound.h"

namespace steward::replica {

class Handover {
 public:
  // All references outlive this object.
  Handover(const ordering::EpochConfig& epoch, EpochExchange& exchange, state::Execution& execution,
           state::Snapshots& snapshots, step::Outbox& box);

  // After the snapshots have been opened.
  void open(step::layout::Stored& stored);

  // `status` is called only for an operator's question.
  void on_request(step::ConnectionId connection, const verify::EpochAsked& asked,
                  const std::function<wire::StatusReply()>& status);
  // These two return what has become of the fetch of the initial state.
  [[nodiscard]] step::Fetched on_reply(const Bytes& from, const wire::EpochReply& reply);
  [[nodiscard]] step::Fetched on_timer(step::HandoverTimer timer);

  // Members that lag can fetch the checkpoint `stable`, unless it is 0.
  void finish_step(Sequence stable);
  // Damage may have kept the state from being loaded.
  void finish_step_before_start();
  void add_status(wire::StatusReply& reply) const {
    pull_.add_status(reply);
    offers_.add_status(reply);
  }

 private:
  const wire::SharedState& initial() const { return exchange_.chain().current().initial_state(); }
  void take_inherited();
  step::Fetched follow(StatePull::Outcome outcome);
  void follow_initial_state(Sequence stable);
  void store_final_state();
  wire::Readiness readiness(const wire::EpochRequest& asked, const wire::EpochReply& reply,
                            const wire::StatusReply& status) const;

  EpochExchange& exchange_;
  state::Execution& execution_;
  state::Snapshots& snapshots_;
  step::Outbox& box_;
  state::StoredStates stored_;
  StateOffers offers_;
  StatePull pull_;
  state::Pages inherited_;               // the newest state from before this epoch
  std::optional<Sequence> state_since_;  // Snapshots from this one on contain a state.
  std::optional<wire::EpochEnd> end_;
};

}  // namespace steward::replica
