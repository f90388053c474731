// Decides whether a server of the Steward protocol may promise anything. It may not while it or its
// site may have lost state (docs/protocols/state-loss.md#confirming-a-site), nor beyond the
// reach that its peers have on record (docs/protocols/state-loss.md#recovering-a-server). Not
// thread-safe.
#pragma once

#include "protocol/steward/core.h"
#include "server/ordering/recovery/voting_gate.h"
#include "server/step/replicated_state.h"

namespace steward::ordering {

// What becomes of a promise that the server wants to make now.
enum class Promises { kAllowed, kDelayed, kDropped };

class PromiseGuard {
 public:
  // All references outlive this object.
  PromiseGuard(const EpochConfig& epoch, const step::OrderState& order, const VotingGate& gate,
               StartWait& start_wait, step::Outbox& box)
      : epoch_(epoch), order_(order), gate_(gate), start_wait_(start_wait), box_(box) {}

  Promises promises(const hierarchy::Progress& now) const;
  VotingGate::Standing standing(const hierarchy::Progress& now) const;
  // The reach to ask for, well before the present one is used up.
  std::optional<Readmission::Reach> next_reach(const hierarchy::Progress& now) const;

  // Returns false if the message is none of the start wait.
  bool on_message(ServerId from, const wire::Introduction& in, const hierarchy::Progress& now,
                  const hierarchy::LastVotes& last_votes);
  // Follows each input. Returns true if the delayed promises have to be dropped.
  [[nodiscard]] bool follow_start_wait(const hierarchy::Progress& now);
  // Passes on the sequence number that this server waits for, which only the leader site can reach.
  void tell_leader_site(const wire::Introduction& awaited, SiteId leader_site);

  bool may_read() const { return !start_wait_.is_outdated(order_.executed()); }
  void add_status(wire::StatusReply& reply) const;

 private:
  Readmission::Reach reach(const hierarchy::Progress& now) const;
  StartWait::Here here(const hierarchy::Progress& now) const;

  const EpochConfig& epoch_;
  const step::OrderState& order_;
  const VotingGate& gate_;
  StartWait& start_wait_;
  step::Outbox& box_;
};

}  // namespace steward::ordering
