// Paxos is the normal case of Multi-Paxos with a standing leader: agreement among n peers of which
// f may crash, with n >= 2f + 1. With one peer it is the `single` protocol. view_changer.h replaces
// the leader. It needs the accepted entries, so they are durable here.
//
// The table shows what is durable at the sender before each message leaves:
//   Proposal{v,n,d} + batch   the leader's (v,n,batch), which is the leader's own accept
//   Accept{v,n,d}             the accepted (v,n,batch)
// A batch is committed with the Proposal and floor(n/2) Accepts of others for the same view and
// digest. With the leader they are a majority, for odd and even n. That record may be lost in a
// crash, since the majority can show it again.
//
// This is safe because a view has one leader, which proposes one batch for each sequence number
// across all restarts: the proposal is durable before it is sent. No peer is Byzantine, so nothing
// is signed or proven. A majority holds what is committed, and any later majority intersects it.
#pragma once

#include <optional>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/normal_case.h"
#include "protocol/agreement/slot.h"

namespace steward::agreement {

class Paxos final : public NormalCase {
 public:
  using NormalCase::NormalCase;

  bool receive(const Message& message, Actions& actions) override;
  bool is_redundant(const wire::AgreementMessage& /*body*/) const override { return false; }
  void check_invariants() const override;

 private:
  wire::AgreementMessage proposal_body(const Ballot& ballot) const override;
  wire::AgreementMessage accept_body(const Ballot& ballot) const override;
  void on_quorum(Sequence n, const Slot& slot, Actions& actions) override;
  void resend_later_votes(Sequence /*n*/, const Slot& /*slot*/, std::optional<PeerId> /*to*/,
                          Actions& /*actions*/) const override {}
};

}  // namespace steward::agreement
