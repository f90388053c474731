// Runs the agreement protocol among the servers of one site. It performs the core's writes,
// messages and timers, and returns its decisions. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/agreement/core.h"
#include "server/ordering/composed/checkpoint_votes.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/recovery/voting_gate.h"
#include "server/ordering/reservation_need.h"

namespace steward::ordering {

class SiteAgreement {
 public:
  struct Decisions {
    std::vector<agreement::Commit> commits;
    std::optional<agreement::FetchSnapshot> fetch;
  };

  // All references outlive this object.
  SiteAgreement(const EpochConfig& epoch, step::Outbox& box)
      : epoch_(epoch), box_(box), checkpoint_votes_(epoch.site().quorums()) {}

  // Precedes all other calls.
  Status open(const std::vector<agreement::Record>& log, const VotingGate& gate);
  [[nodiscard]] Decisions replay();
  [[nodiscard]] Decisions step(agreement::Event event);
  // Makes the peers answer with their stable checkpoint, if that is above `stored`.
  void ask_for_certificate(Sequence stored);

  ReservationNeed& reservation_need() { return reservation_need_; }

  // Returns the proposed batches that the core has given up since the last call.
  agreement::Released take_released() { return std::exchange(released_, {}); }

  // Under other protocols than PBFT, it stays empty.
  CheckpointVotes& checkpoint_votes() { return checkpoint_votes_; }
  const CheckpointVotes& checkpoint_votes() const { return checkpoint_votes_; }

  agreement::Progress progress() const { return core_->progress(); }
  Sequence highest_prepared() const { return core_->highest_prepared(); }
  bool can_propose() const { return core_->can_propose(); }
  bool is_spare(const wire::AgreementMessage& vote) const { return core_->is_spare(vote); }
  const metrics::Counters& rejections() const { return core_->rejections(); }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const { core_->check_invariants(); }

 private:
  Decisions perform(agreement::Actions actions);
  void send(agreement::Send send);

  const EpochConfig& epoch_;
  step::Outbox& box_;
  std::unique_ptr<agreement::Core> core_;
  CheckpointVotes checkpoint_votes_;
  agreement::Released released_;
  ReservationNeed reservation_need_{epoch_, box_};
};

}  // namespace steward::ordering
