#include "protocol/agreement/pbft.h"

#include <cstdint>
#include <utility>

#include "common/check.h"

namespace steward::agreement {
namespace {

wire::AgreementMessage commit_body(Sequence n, const Certificate& prepared) {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_commit(), {prepared.view, n, prepared.digest});
  return body;
}

}  // namespace

bool Pbft::receive(const Message& message, Actions& actions) {
  const wire::AgreementMessage& body = message.body;
  if (body.has_pre_prepare()) {
    const auto ballot = ballot_of(body.pre_prepare(), rejections_);
    if (ballot) on_proposal(*ballot, message, actions);
  } else if (body.has_prepare()) {
    const auto ballot = ballot_of(body.prepare(), rejections_);
    if (ballot) on_accept(*ballot, message, actions);
  } else if (body.has_commit()) {
    const auto ballot = ballot_of(body.commit(), rejections_);
    if (ballot) on_commit(*ballot, message, actions);
  } else {
    return false;
  }
  return true;
}

wire::AgreementMessage Pbft::proposal_body(const Ballot& ballot) const {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_pre_prepare(), ballot);
  return body;
}

wire::AgreementMessage Pbft::accept_body(const Ballot& ballot) const {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_prepare(), ballot);
  return body;
}

void Pbft::on_quorum(Sequence n, const Slot& slot, Actions& actions) {
  if (is_prepared(slot)) return;
  const View view = view_.number();
  const crypto::Digest digest = slot.proposal->batch->digest;
  Certificate certificate{view, digest, {slot.proposal->header}, slot.proposal->batch};
  for (Bytes& header :
       vote_headers(slot.accepts, view, digest, options_.quorums.quorum() - 1, view_.leader())) {
    certificate.proofs.push_back(std::move(header));
  }
  log_.prepare(n, std::move(certificate), actions);
  send_all(commit_body(n, *slot.prepared), actions);
  try_commit(n, slot, actions);
}

void Pbft::on_commit(const Ballot& ballot, const Message& message, Actions& actions) {
  if (!admit(ballot, message.from, actions)) return;
  Slot& slot = log_.at(ballot.sequence);
  if (add_vote(slot.commits, ballot, message, rejections_))
    try_commit(ballot.sequence, slot, actions);
}

void Pbft::try_commit(Sequence n, const Slot& slot, Actions& actions) {
  const View view = view_.number();
  if (!is_prepared(slot)) return;
  const std::uint32_t quorum = options_.quorums.quorum();
  const crypto::Digest& digest = slot.prepared->digest;
  if (count_votes(slot.commits, view, digest) < quorum) return;
  log_.choose(n,
              Chosen{view, slot.proposal->batch, vote_headers(slot.commits, view, digest, quorum)},
              actions);
}

bool Pbft::is_redundant(const wire::AgreementMessage& body) const {
  const auto certified = [this](const auto& vote, bool as_chosen) {
    const auto found = log_.slots().find(vote.sequence());
    if (found == log_.slots().end()) return false;
    const Slot& slot = found->second;
    return is_prepared(slot) && vote.view() == view_.number() &&
           slot.prepared->digest.view() == vote.digest() && (slot.chosen || !as_chosen);
  };
  return (body.has_prepare() && certified(body.prepare(), false)) ||
         (body.has_commit() && certified(body.commit(), true));
}

void Pbft::resend_later_votes(Sequence n, const Slot& slot, std::optional<PeerId> to,
                              Actions& actions) const {
  if (is_prepared(slot))
    actions.sends.push_back({to, commit_body(n, *slot.prepared), nullptr, true});
}

void Pbft::check_invariants() const {
  const std::uint32_t quorum = options_.quorums.quorum();
  for (const auto& [n, slot] : log_.slots()) {
    if (slot.prepared) STEWARD_CHECK(slot.prepared->proofs.size() == quorum);
    if (slot.chosen) STEWARD_CHECK(slot.chosen->proofs.size() >= quorum);
    if (slot.chosen || n <= log_.committed()) continue;
    // A slot that has the quorum of one phase has moved on to the next.
    STEWARD_CHECK(!has_quorum(slot) || slot.prepared || !incarnations_.voting());
    if (!slot.prepared) continue;
    STEWARD_CHECK(count_votes(slot.commits, slot.prepared->view, slot.prepared->digest) < quorum);
  }
}

}  // namespace steward::agreement
