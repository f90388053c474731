// Checks of what concerns the site's key: shares, messages of a renewal; and of evidence against
// others.

#include "server/verify/ballot.h"
#include "server/verify/verifier.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

Result<wire::Share> read_share(BytesView body) {
  auto share = wire::read<wire::Share>(body, "share");
  if (!share) return share;
  if (std::max(share->share().size(), share->proof().size()) > limits::kMaxShareBytes) {
    return Error{ErrorCode::kTooLarge, "share too large"};
  }
  return share;
}

}  // namespace

// The signature is checked only when the share turns out to be wrong and it is needed as evidence:
// the connection says already who it comes from.
Result<Inbound> Verifier::take_share(const Arrival& in) const {
  auto share = read_share(in.envelope.body());
  if (!share) return share.error();
  return Inbound(ShareReceived{std::move(*share), in.header, life_of(in.envelope)});
}

Result<Inbound> Verifier::take_share_request(const Arrival& in) const {
  auto request = wire::read<wire::ShareRequest>(in.envelope.body(), "share request");
  if (!request) return request.error();
  return Inbound(std::move(*request));
}

Result<Inbound> Verifier::take_refresh(const Arrival& in) const {
  wire::LmEvent event;
  event.set_refresh(in.header);
  const Status status = in.trusted ? Status() : check_refresh(event.refresh(), in.work);
  if (!status) return status.error();
  return Inbound(RefreshReceived{event.SerializeAsString()});
}

// It counts as if its signer had brought it.
Result<Inbound> Verifier::take_renewal_event(const Arrival& in) const {
  const Status status = check_event(in.envelope.body(), in.work);
  if (!status) return status.error();
  return Inbound(RefreshReceived{in.envelope.body()});
}

Result<Inbound> Verifier::take_accusation(const Arrival& in) const {
  const auto header = wire::read<wire::SignedHeader>(in.envelope.body(), "accusation");
  if (!header) return header.error();
  const Status status = check_header(*header, wire::KIND_SHARE, in.work);
  if (!status) return status.error();
  auto share = read_share(header->body());
  if (!share) return share.error();
  return Inbound(Accusation{header->server(), std::move(*share), in.envelope.body()});
}

Result<Inbound> Verifier::take_proposals(const Arrival& in) const {
  const auto body = wire::read<wire::Proposals>(in.envelope.body(), "proposals");
  if (!body) return body.error();
  if (body->shown_size() != 1 && body->shown_size() != 2) return bad_input("malformed proposals");
  if (!body->of_site() && in.from.site != self_.site) {
    return bad_input("a site's inner message from outside");
  }
  std::vector<SignedProposal> shown;
  for (const Bytes& proof : body->shown()) {
    auto proposal = read_proposal(body->of_site(), proof);
    if (!proposal) return bad_input("no proposal where one is shown");
    const Status status = check_proposal(*proposal, in.work);
    if (!status) return status.error();
    shown.push_back(std::move(*proposal));
  }
  if (shown.size() == 1) return Inbound(ProposalsShown{std::move(shown[0]), {}});
  if (!contradict(shown[0], shown[1])) return bad_input("proposals that do not contradict");
  return Inbound(ProposalsShown{std::move(shown[0]), std::move(shown[1])});
}

Status Verifier::check_proposal(const SignedProposal& proposal, Work& work) const {
  if (!proposal.of_site) {
    const auto header = wire::read<wire::SignedHeader>(proposal.proof, "proposal");
    return header ? check_header(*header, wire::KIND_AGREEMENT, work) : header.error();
  }
  const auto data = wire::read<wire::SiteData>(proposal.proof, "proposal");
  return data ? check_wide_proof(*data, work) : data.error();
}

// What the message says is for the logical machine to judge; here only who says it.
Status Verifier::check_refresh(BytesView signed_header, Work& work) const {
  const auto header = wire::read<wire::SignedHeader>(signed_header, "renewal message");
  if (!header) return header.error();
  const auto message = wire::read<wire::RefreshMessage>(header->body(), "renewal message");
  if (!message) return message.error();
  const bool chosen = message->message_case() != wire::RefreshMessage::MESSAGE_NOT_SET;
  const int others =
      int{message->has_offer()} + int{message->has_note()} + int{message->has_recovery()};
  if (int{chosen} + others > 1) {
    return bad_input("several renewal messages in one");
  }
  const std::size_t largest =
      std::max({message->deal().deal().size(), message->complaint().complaint().size(),
                message->offer().size(), message->note().size(), message->recovery().size()});
  if (largest > limits::kMaxDealBytes || header->body().size() > limits::kMaxRenewalMessageBytes) {
    return Error{ErrorCode::kTooLarge, "a renewal message too large"};
  }
  return check_header(*header, wire::KIND_REFRESH, work);
}

Status Verifier::check_refresh_order(BytesView encoded, Work& work) const {
  const auto read = wire::read<wire::RefreshOrder>(encoded, "renewal order");
  if (!read || read->site() != self_.site) {
    return bad_input("a renewal order that is malformed or for another site");
  }
  const wire::RefreshOrder& order = *read;
  if (!keys_->is_operator(order.client())) {
    return bad_input("a renewal order of somebody who is not an operator");
  }
  ++work.server_signatures;
  const Bytes statement = wire::refresh_statement(domain_, order.site(), order.share_epoch());
  if (!keys_->signatures->verify(order.client(), statement, order.signature())) {
    return bad_input("an operator's signature does not hold");
  }
  return {};
}

}  // namespace steward::verify
