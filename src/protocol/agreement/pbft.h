// Pbft is the normal case of PBFT: agreement among n peers of which f may be Byzantine, with
// n >= 3f + 1. Any two quorums of q peers share a correct one. view_changer.h replaces the leader.
// It needs the votes with their signed PrePrepare and the prepared certificates with their proofs,
// so both are durable here.
//
// The table shows what is durable at the sender before each message leaves:
//   PrePrepare{v,n,d} + batch   the leader's (v,n,batch)
//   Prepare{v,n,d}              (v,n,batch) and the PrePrepare's signed header
//   Commit{v,n,d}               the prepared certificate: PrePrepare and q-1 Prepares of others
// A batch is committed with q Commits and a prepared certificate. That record may be lost in a
// crash, since q peers can show it again.
//
// This is safe because a correct peer has one vote for (v,n) across all restarts: the vote is
// durable before it is sent, and is read back. A prepared certificate is q votes for one digest, so
// two for different digests would share a correct peer that voted twice. All that is committed in a
// view for one sequence number is therefore equal. The leader's PrePrepare is its vote, and its
// Prepares do not count, or it would be counted twice. A peer that learns of a committed batch
// checks q Commits, at least one of which comes from a correct peer that was prepared.
#pragma once

#include <optional>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/normal_case.h"
#include "protocol/agreement/slot.h"

namespace steward::agreement {

class Pbft final : public NormalCase {
 public:
  using NormalCase::NormalCase;

  bool receive(const Message& message, Actions& actions) override;
  bool is_redundant(const wire::AgreementMessage& body) const override;
  void check_invariants() const override;

 private:
  wire::AgreementMessage proposal_body(const Ballot& ballot) const override;
  wire::AgreementMessage accept_body(const Ballot& ballot) const override;
  void on_quorum(Sequence n, const Slot& slot, Actions& actions) override;
  void resend_later_votes(Sequence n, const Slot& slot, std::optional<PeerId> to,
                          Actions& actions) const override;

  bool is_prepared(const Slot& slot) const {
    return slot.prepared && slot.prepared->view == view_.number();
  }
  void on_commit(const Ballot& ballot, const Message& message, Actions& actions);
  void try_commit(Sequence n, const Slot& slot, Actions& actions);
};

}  // namespace steward::agreement
