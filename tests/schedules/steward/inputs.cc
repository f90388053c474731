#include "inputs.h"

#include "protocol/steward/decode.h"

namespace steward {

struct TestVerifier {
  template <class Value>
  static wire::Verified<Value> vouch(Value value) {
    return {std::move(value), wire::Voucher()};
  }
};

}  // namespace steward

namespace steward::schedules::global {
namespace {

// The search forges no vote or report, so it needs no signatures.
class AllValid : public hierarchy::Signatures {
 public:
  Status check_header(const wire::SignedHeader& /*header*/) const override { return {}; }
  Status check_site(const wire::SiteData& /*data*/) const override { return {}; }
  Status check_item(BytesView /*item*/) const override { return {}; }
};

hierarchy::Shape shape_at(SiteId site) { return {site, std::vector(kSites, kOneServer)}; }

Input signed_input(Kind kind, const std::string& name, SiteId site, View view) {
  return {kind, site, view, 0,
          "gets the " + name + " of site " + std::to_string(site) + " in global view " +
              std::to_string(view)};
}

}  // namespace

std::string batch_name(View view, Sequence n) {
  return "v" + std::to_string(view) + "n" + std::to_string(n);
}

hierarchy::SiteWordPtr sign_as(SiteId site, const proto::SiteMessage& body,
                               const wire::BatchPtr& batch) {
  wire::SiteData data;
  data.set_site(site);
  wire::Leaf& leaf = *data.add_leaves();
  leaf.set_type(wire::LEAF_HIERARCHY);
  leaf.set_destination(hierarchy::kEverySite);
  leaf.set_body(body.SerializeAsString());
  if (batch) leaf.set_attachment(batch->encoded);
  const auto word = hierarchy::decode_word(shape_at(site), AllValid(), data);
  if (!word) throw Violation("A site has signed " + word.error().message + ".");
  return *word;
}

hierarchy::Received message_from(SiteId site, const proto::ServerMessage& body,
                                 const wire::BatchPtr& batch) {
  return message_from({site, 0}, kOneServer, body, batch);
}

hierarchy::Received message_from(ServerId from, const Quorums& size,
                                 const proto::ServerMessage& body, const wire::BatchPtr& batch) {
  wire::SignedHeader header;
  header.set_site(from.site);
  header.set_server(from.server);
  header.set_body(body.SerializeAsString());
  const hierarchy::Shape shape{from.site, std::vector(kSites, size)};
  const auto message = hierarchy::decode_message(shape, AllValid(), from, header,
                                                 batch ? batch->encoded : Bytes(), false);
  if (!message) throw Violation("A server has sent " + message.error().message + ".");
  return {TestVerifier::vouch(*message)};
}

Id Inputs::action(Kind kind, const std::string& text) {
  return inputs_.number(text, {.kind = kind, .text = text});
}

Id Inputs::election(View view) {
  proto::SiteMessage request;
  request.mutable_global_view_change()->set_global_view(view);
  proto::ServerMessage proof;
  for (SiteId site = 1; site < kSites; ++site) {
    proof.mutable_global_view_proof()->add_words(sign_as(site, request)->certificate);
  }
  const std::string text = "learns of the election of global view " + std::to_string(view);
  return inputs_.number(text, {Kind::kElection, 0, view, 0, text, message_from(0, proof)});
}

template <class Vote>
Input Inputs::vote(Kind kind, const std::string& name, SiteId site, const Vote& said) const {
  Input input = signed_input(kind, name, site, said.global_view());
  input.sequence = said.sequence();
  input.batch = name_of(said.digest());
  input.text += " for " + input.batch + " at " + std::to_string(said.sequence());
  return input;
}

std::optional<Id> Inputs::site_message(const hierarchy::SiteWordPtr& word) {
  const proto::SiteMessage& body = word->body;
  Input input;
  if (body.has_proposal()) {
    input = vote(Kind::kProposal, "Proposal", word->site, body.proposal());
  } else if (body.has_accept()) {
    input = vote(Kind::kAccept, "Accept", word->site, body.accept());
  } else if (body.has_aru_message()) {
    input = signed_input(Kind::kAru, "AruMessage", word->site, body.aru_message().global_view());
    input.text += " with aru " + std::to_string(body.aru_message().aru());
  } else if (body.has_global_constraint()) {
    const proto::GlobalConstraint& said = body.global_constraint();
    input = signed_input(Kind::kConstraint, "constraint", word->site, said.global_view());
    input.text += " with aru " + std::to_string(said.aru());
    for (const proto::Evidence& bound : said.evidence()) {
      input.text += " and " + name_of(bound.digest()) + " at " + std::to_string(bound.sequence());
    }
  } else {
    return std::nullopt;
  }
  input.event = hierarchy::Heard{{word->site, 0}, TestVerifier::vouch(word)};
  return inputs_.number(word->certificate, std::move(input));
}

Id Inputs::ordered(const hierarchy::SiteWord& proposal, const hierarchy::SiteWord& accept) {
  proto::ServerMessage body;
  body.mutable_ordered()->set_proposal(proposal.certificate);
  body.mutable_ordered()->add_accepts(accept.certificate);
  Input input = vote(Kind::kOrdered, "proof of order", accept.site, accept.body.accept());
  input.event = message_from(accept.site, body, batch(accept.body.accept().digest()));
  return inputs_.number(body.SerializeAsString(), std::move(input));
}

Id Inputs::new_local_view(SiteId site, const proto::ServerMessage& body) {
  const proto::NewLocalView& said = body.new_local_view();
  Input input = signed_input(Kind::kNewLocalView, "NewLocalView", site, said.global_view());
  input.text += " and local view " + std::to_string(said.local_view()) + " with base " +
                std::to_string(said.base());
  input.event = message_from(site, body);
  return inputs_.number(body.SerializeAsString(), std::move(input));
}

wire::BatchPtr Inputs::make_batch(const std::string& name) {
  const wire::BatchPtr made = wire::make_batch({name});
  return batches_[made->digest.str()] = made;
}

// The only batch that a core makes itself is the empty one.
wire::BatchPtr Inputs::batch(const Bytes& digest) const {
  const auto found = batches_.find(digest);
  return found == batches_.end() ? wire::make_batch({}) : found->second;
}

std::string Inputs::name_of(const Bytes& digest) const {
  const wire::BatchPtr named = batch(digest);
  return named->items.empty() ? kEmptyBatch : named->items.front();
}

}  // namespace steward::schedules::global
