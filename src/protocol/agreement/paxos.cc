#include "protocol/agreement/paxos.h"

#include "common/check.h"

namespace steward::agreement {

bool Paxos::receive(const Message& message, Actions& actions) {
  if (message.body.has_proposal()) {
    const auto ballot = ballot_of(message.body.proposal(), rejections_);
    if (ballot) on_proposal(*ballot, message, actions);
  } else if (message.body.has_accept()) {
    const auto ballot = ballot_of(message.body.accept(), rejections_);
    if (ballot) on_accept(*ballot, message, actions);
  } else {
    return false;
  }
  return true;
}

wire::AgreementMessage Paxos::proposal_body(const Ballot& ballot) const {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_proposal(), ballot);
  return body;
}

wire::AgreementMessage Paxos::accept_body(const Ballot& ballot) const {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_accept(), ballot);
  return body;
}

void Paxos::on_quorum(Sequence n, const Slot& slot, Actions& actions) {
  log_.choose(n, Chosen{view_.number(), slot.proposal->batch, {}}, actions);
}

void Paxos::check_invariants() const {
  for (const auto& [n, slot] : log_.slots()) {
    STEWARD_CHECK(!slot.prepared && slot.commits.empty());
    if (slot.chosen || n <= log_.committed()) continue;
    // A slot that has its quorum is committed.
    STEWARD_CHECK(!incarnations_.voting() || !has_quorum(slot));
  }
}

}  // namespace steward::agreement
