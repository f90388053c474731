// What the servers of a site say about their views and memories, checked: Verifier.

#include <set>

#include "server/verify/verifier.h"
#include "server/verify/verifier_parts.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {

Result<Inbound> Verifier::take_view_change(const Arrival& in) const {
  return take_checked(in, &Verifier::check_view_change);
}

// What counts is who signed it.
Result<Inbound> Verifier::take_passed_on(const Arrival& in) const {
  auto body = wire::read<wire::AgreementMessage>(in.envelope.body(), "agreement message");
  if (!body) return body.error();
  auto header = wire::read<wire::SignedHeader>(body->evidence().header(), "evidence");
  if (!header) return header.error();
  auto shown = decode_shown(*header, wire::KIND_VIEW_CHANGE, in.work);
  // The run is that of whoever carries it.
  if (shown) std::get<LocalAgreement>(*shown).life = life_of(in.envelope);
  return shown;
}

Status Verifier::check_view_change(agreement::Message& message, Work& work) const {
  const wire::ViewChange& body = message.body.view_change();
  const auto most = 2 * static_cast<std::size_t>(config_.ordering.checkpoint_interval);
  if (static_cast<std::size_t>(body.candidates_size()) > most) {
    return Error{ErrorCode::kTooLarge, "a view change for more than the window"};
  }
  if (!local_signs_) return {};
  if (body.checkpoint().sequence() > 0) {
    wire::AgreementMessage checkpoint;
    *checkpoint.mutable_stable_checkpoint() = body.checkpoint();
    const Status status = check_certificate(checkpoint, work);
    if (!status) return status;
  }
  for (const wire::Candidate& candidate : body.candidates()) {
    const Status status = check_candidate(candidate, work);
    if (!status) return status;
  }
  auto births = check_births(body, work);
  if (!births) return births.error();
  message.births = std::move(*births);
  return {};
}

// What its sender knows of the memories of others, each in its own signed word.
Result<std::map<agreement::PeerId, agreement::Birth>> Verifier::check_births(
    const wire::ViewChange& body, Work& work) const {
  std::map<agreement::PeerId, agreement::Birth> births;
  const std::size_t peers = config_.sites[self_.site].servers.size();
  if (static_cast<std::size_t>(body.births_size()) > peers) {
    return Error{ErrorCode::kTooLarge, "more births than servers"};
  }
  for (const Bytes& said : body.births()) {
    if (said.size() > limits::kMaxVoteBytes) {
      return Error{ErrorCode::kTooLarge, "an introduction too large"};
    }
    auto header = wire::read<wire::SignedHeader>(said, "introduction");
    if (!header) return header.error();
    auto shown = decode_shown(*header, wire::KIND_INTRODUCTION, work);
    if (!shown) return shown.error();
    const wire::Life& life = std::get<Introduced>(*shown).body.hello().life();
    const bool first =
        births.emplace(header->server(), agreement::Birth{life.since(), life.view_bound()}).second;
    if (!first) return bad_input("two births of one server");
  }
  return births;
}

// Of a memory that begins anew others have to be shown that its server said so.
Result<Inbound> Verifier::take_introduction(const Arrival& in) const {
  auto body = wire::read<wire::Introduction>(in.envelope.body(), "introduction");
  if (!body) return body.error();
  if (in.header.size() > limits::kMaxVoteBytes) {
    return Error{ErrorCode::kTooLarge, "an introduction too large"};
  }
  return Inbound(Introduced{std::move(*body), in.header});
}

Result<Inbound> Verifier::take_pace(const Arrival& in) const {
  auto body = wire::read<wire::PaceMessage>(in.envelope.body(), "pace message");
  if (!body) return body.error();
  return Inbound(std::move(*body));
}

Result<Inbound> Verifier::take_shown_timeout(const Arrival& in) const {
  const auto body = wire::read<wire::PaceMessage>(in.envelope.body(), "pace message");
  if (!body) return body.error();
  const auto timeout = wire::read<wire::LmTimeout>(body->timeout(), "timeout");
  if (!timeout) return timeout.error();
  if (const Status status = check_timeout(*timeout, in.work); !status) return status.error();
  TimeoutShown shown;
  for (const Bytes& proof : timeout->proofs()) {
    const auto header = wire::read<wire::SignedHeader>(proof, "timer proof");
    if (!header) return header.error();
    shown.votes.emplace_back(header->server(),
                             ExpiredTimer{timeout->timer(), timeout->generation(), proof});
  }
  return Inbound(std::move(shown));
}

// A prepared certificate: the leader's PrePrepare, and Prepares of quorum - 1 others.
Status Verifier::check_candidate(const wire::Candidate& candidate, Work& work) const {
  const Quorums quorums = config_.sites[self_.site].quorums();
  if (static_cast<std::uint32_t>(candidate.proofs_size()) != quorums.quorum()) {
    return bad_input("a prepared certificate without a quorum");
  }
  const auto leader = static_cast<ServerIndex>(candidate.view() % quorums.peers);
  const PreparedVotes votes = votes_for(candidate);
  std::set<ServerIndex> signers;
  for (const Bytes& proof : candidate.proofs()) {
    auto header = read_vote(proof);
    if (!header) return header.error();
    if (header->body() != (header->server() == leader ? votes.proposal : votes.echo)) {
      return bad_input("a vote for something else");
    }
    const Status status = check_header(*header, wire::KIND_AGREEMENT, work);
    if (!status) return status;
    signers.insert(header->server());
  }
  if (signers.size() != quorums.quorum() || !signers.contains(leader)) {
    return bad_input("a prepared certificate without a quorum");
  }
  return {};
}

}  // namespace steward::verify
