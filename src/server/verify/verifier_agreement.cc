// What the servers of a site say to order batches, checked: Verifier.

#include <set>

#include "server/verify/verifier.h"
#include "server/verify/verifier_parts.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

template <class Voted, class Vote>
void copy_ballot(const Voted& from, Vote& to) {
  to.set_view(from.view());
  to.set_sequence(from.sequence());
  to.set_digest(from.digest());
}

}  // namespace

Certificate certificate_in(const wire::AgreementMessage& body) {
  wire::AgreementMessage vote;
  if (body.has_committed()) {
    copy_ballot(body.committed(), *vote.mutable_commit());
    return {&body.committed().proofs(), vote.SerializeAsString()};
  }
  if (!body.has_stable_checkpoint()) return {};
  vote.mutable_checkpoint()->set_sequence(body.stable_checkpoint().sequence());
  vote.mutable_checkpoint()->set_digest(body.stable_checkpoint().digest());
  return {&body.stable_checkpoint().proofs(), vote.SerializeAsString()};
}

const Bytes* batch_beside(const wire::AgreementMessage& body) {
  if (body.has_pre_prepare()) return &body.pre_prepare().digest();
  if (body.has_proposal()) return &body.proposal().digest();
  if (body.has_committed()) return &body.committed().digest();
  return body.has_batch_shown() ? &body.batch_shown().digest() : nullptr;
}

PreparedVotes votes_for(const wire::Candidate& candidate) {
  wire::AgreementMessage proposal;
  wire::AgreementMessage echo;
  copy_ballot(candidate, *proposal.mutable_pre_prepare());
  copy_ballot(candidate, *echo.mutable_prepare());
  return {proposal.SerializeAsString(), echo.SerializeAsString()};
}

Result<wire::SignedHeader> read_vote(const Bytes& proof) {
  if (proof.size() > limits::kMaxVoteBytes) return Error{ErrorCode::kTooLarge, "a vote too large"};
  return wire::read<wire::SignedHeader>(proof, "vote");
}

// A message of the local protocol, with what else there is to check in it.
Result<Inbound> Verifier::take_checked(const Arrival& in, Check check) const {
  auto body = wire::read<wire::AgreementMessage>(in.envelope.body(), "agreement message");
  if (!body) return body.error();
  auto message = std::make_shared<agreement::Message>();
  message->from = in.from.server;
  message->body = std::move(*body);
  message->header = in.header;
  if (const Bytes* digest = batch_beside(message->body)) {
    auto batch = wire::decode_batch(in.envelope.attachment());
    if (!batch) return batch.error();
    if ((*batch)->digest.view() != *digest) {
      return bad_input("a batch that does not match its digest");
    }
    message->batch = std::move(*batch);
  }
  if (check != nullptr && !in.trusted) {
    const Status status = (this->*check)(*message, in.work);
    if (!status) return status.error();
  }
  return Inbound(LocalAgreement{{std::move(message), wire::Voucher{}}, life_of(in.envelope)});
}

// Votes, questions and where a peer stands. A batch that was asked for is for a quorum to judge
// when it is proposed.
Result<Inbound> Verifier::take_agreement(const Arrival& in) const {
  return take_checked(in, nullptr);
}

Result<Inbound> Verifier::take_proposal(const Arrival& in) const {
  return take_checked(in, &Verifier::check_items);
}

// A quorum has found its batch valid.
Result<Inbound> Verifier::take_certificate(const Arrival& in) const {
  return take_checked(in, &Verifier::check_proofs);
}

Status Verifier::check_items(agreement::Message& message, Work& work) const {
  if (Status canonical = wire::check_canonical(*message.batch); !canonical) return canonical;
  for (const Bytes& item : message.batch->items) {
    const Status status = check_event(item, work);
    if (!status) return status;
  }
  return {};
}

Status Verifier::check_proofs(agreement::Message& message, Work& work) const {
  return check_certificate(message.body, work);
}

Status Verifier::check_certificate(const wire::AgreementMessage& body, Work& work) const {
  if (!local_signs_) return {};
  const Certificate certificate = certificate_in(body);
  if (certificate.proofs == nullptr) return bad_input("no certificate where one is shown");
  // Bounded: it goes on into view changes, which have room for so much
  // (limits::max_view_change_bytes).
  constexpr std::size_t kRest = 256;
  constexpr std::size_t kFraming = 8;
  const std::uint32_t quorum = config_.sites[self_.site].quorums().quorum();
  if (static_cast<std::uint32_t>(certificate.proofs->size()) > quorum) {
    return Error{ErrorCode::kTooLarge, "too many proofs"};
  }
  if (body.ByteSizeLong() > kRest + quorum * (limits::kMaxVoteBytes + kFraming)) {
    return Error{ErrorCode::kTooLarge, "a certificate too large"};
  }
  std::set<ServerIndex> signers;
  for (const Bytes& proof : *certificate.proofs) {
    auto header = read_vote(proof);
    if (!header) return header.error();
    if (header->body() != certificate.vote) return bad_input("a proof of something else");
    const Status status = check_header(*header, wire::KIND_AGREEMENT, work);
    if (!status) return status;
    signers.insert(header->server());
  }
  if (signers.size() != quorum) return bad_input("too few proofs for a certificate");
  return {};
}

}  // namespace steward::verify
