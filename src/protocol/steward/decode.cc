#include "protocol/steward/decode.h"

#include <algorithm>
#include <set>

#include "common/probe.h"
#include "protocol/steward/context.h"
#include "protocol/steward/rounds.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::hierarchy {
namespace {

template <class From, class To>
void copy_vote(const From& from, To& to) {
  set_view(view_of(from), to);
  to.set_sequence(from.sequence());
  to.set_digest(from.digest());
}

class Decoder {
 public:
  Decoder(const Shape& shape, const Signatures& signatures)
      : shape_(shape), signatures_(signatures) {}

  Result<SiteWordPtr> word(const wire::SiteData& data) const;
  Status inside(Message& message) const;
  Status batch(const Bytes& attachment, Message& message) const;
  Status round(const Bytes& attachment, Message& message, bool check_items) const;

 private:
  const Quorums& site() const { return shape_.sites[shape_.self]; }
  SiteId leader_of(View global) const { return static_cast<SiteId>(global % shape_.sites.size()); }
  Result<SiteWordPtr> shown_word(const Bytes& encoded) const;
  Result<ServerWord> shown_server(const Bytes& encoded) const;
  template <class State>
  Status state(const State& state) const;
  Status evidence(const proto::Evidence& evidence) const;
  Status prepared(const proto::Evidence& evidence) const;
  Status proposed(const proto::Evidence& evidence) const;
  Status ordering(const std::vector<SiteWordPtr>& words) const;
  Status reports(const google::protobuf::RepeatedPtrField<Bytes>& headers, Message& message) const;
  Status passed_on(Message& message) const;
  Status together(const proto::SignTogether& group) const;

  const Shape& shape_;
  const Signatures& signatures_;
};

// --- words of sites

Result<SiteWordPtr> Decoder::word(const wire::SiteData& data) const {
  const bool one = data.leaves_size() == 1 && data.site() < shape_.sites.size() &&
                   data.leaves(0).type() == wire::LEAF_HIERARCHY &&
                   data.leaves(0).destination() == kEverySite &&
                   data.leaves(0).link_sequence() == 0;
  if (!one) return bad_input("a word of impossible shape");
  const wire::Leaf& leaf = data.leaves(0);
  auto word = std::make_shared<SiteWord>();
  word->site = data.site();
  const proto::SiteMessage& body = word->body;
  if (!word->body.ParseFromString(leaf.body()) ||
      body.message_case() == proto::SiteMessage::MESSAGE_NOT_SET) {
    return bad_input("a malformed word");
  }
  const bool digests =
      (!body.has_proposal() || crypto::Digest::from(body.proposal().digest())) &&
      (!body.has_accept() || crypto::Digest::from(body.accept().digest())) &&
      (!body.has_site_checkpoint() || crypto::Digest::from(body.site_checkpoint().digest()));
  if (!digests) return bad_input("a word without a digest");
  const auto most = static_cast<int>(shape_.global_window + kWindowSlack);
  if (body.global_constraint().evidence_size() > most) {
    return Error{ErrorCode::kTooLarge, "a constraint for more than the window"};
  }
  const Status status = signatures_.check_site(data);
  if (!status) return status.error();
  // Nothing comes with an empty batch, nor with what is shown without its own.
  const bool empty =
      body.has_proposal() && body.proposal().digest() == wire::make_batch({})->digest.view();
  if (!leaf.attachment().empty() || empty) {
    auto batch = wire::decode_batch(leaf.attachment());
    if (!batch) return batch.error();
    if ((*batch)->digest.view() != body.proposal().digest()) {
      return bad_input("a proposal of another batch");
    }
    word->batch = std::move(*batch);
  }
  word->certificate = encode_certificate(data);
  return SiteWordPtr(std::move(word));
}

Result<SiteWordPtr> Decoder::shown_word(const Bytes& encoded) const {
  const auto data = wire::read<wire::SiteData>(encoded, "certificate");
  if (!data) return data.error();
  if (data->leaves_size() == 1 && !data->leaves(0).attachment().empty()) {
    return bad_input("an attachment without use");
  }
  return word(*data);
}

// A Proposal, then the Accepts of enough other sites.
Status Decoder::ordering(const std::vector<SiteWordPtr>& words) const {
  if (words.empty() || !words.front()->body.has_proposal()) return bad_input("no proposal");
  const proto::Proposal& said = words.front()->body.proposal();
  if (words.front()->site != leader_of(said.global_view())) {
    return bad_input("a proposal of another site than the leader site");
  }
  std::set<SiteId> sites{words.front()->site};
  for (auto accept = words.begin() + 1; accept != words.end(); ++accept) {
    const proto::Accept& other = (*accept)->body.accept();
    const bool agrees = (*accept)->body.has_accept() && other.sequence() == said.sequence() &&
                        other.global_view() == said.global_view() &&
                        other.digest() == said.digest() && sites.insert((*accept)->site).second;
    if (!agrees) return bad_input("an accept of something else");
  }
  if (sites.size() != shape_.sites.size() / 2 + 1) return bad_input("no majority of sites");
  return {};
}

// --- evidence

// The PrePrepare of the representative, and Prepares of quorum - 1 others. If they are of an
// aggregated round, its path follows.
Status Decoder::prepared(const proto::Evidence& evidence) const {
  const auto votes = static_cast<int>(site().quorum());
  if (evidence.proofs_size() != votes && evidence.proofs_size() != votes + 1) {
    return bad_input("a prepare certificate without a quorum");
  }
  if (leader_of(evidence.global_view()) != shape_.self) {
    return bad_input("a prepare certificate of a view that this site did not lead");
  }
  const auto representative = static_cast<ServerIndex>(evidence.local_view() % site().peers);
  proto::ServerMessage proposal;
  proto::ServerMessage echo;
  copy_vote(evidence, *echo.mutable_prepare());
  if (evidence.proofs_size() > votes) {
    auto vote = vote_behind_path(evidence, evidence.proofs(votes));
    if (!vote) return vote.error();
    probe<"certificate of an aggregated round reported">();
    *echo.mutable_prepare() = std::move(*vote);
  }
  copy_vote(echo.prepare(), *proposal.mutable_pre_prepare());
  proposal.mutable_pre_prepare()->set_following(echo.prepare().following());
  const Bytes proposal_body = proposal.SerializeAsString();
  const Bytes echo_body = echo.SerializeAsString();
  std::set<ServerIndex> signers;
  for (int i = 0; i < votes; ++i) {
    const Bytes& proof = evidence.proofs(i);
    wire::SignedHeader header;
    if (proof.size() > limits::kMaxVoteBytes ||
        !wire::is_ours(wire::schema_of<wire::SignedHeader>(), proof) ||
        !header.ParseFromString(proof)) {
      return bad_input("a malformed vote");
    }
    if (header.body() != (header.server() == representative ? proposal_body : echo_body)) {
      return bad_input("a vote for something else");
    }
    const Status status = signatures_.check_header(header);
    if (!status) return status;
    signers.insert(header.server());
  }
  if (signers.size() != site().quorum() || !signers.contains(representative)) {
    return bad_input("a prepare certificate without a quorum");
  }
  return {};
}

Status Decoder::proposed(const proto::Evidence& evidence) const {
  if (evidence.proofs().empty() ||
      static_cast<std::size_t>(evidence.proofs_size()) > shape_.sites.size()) {
    return bad_input("evidence without its proofs");
  }
  std::vector<SiteWordPtr> words;
  for (const Bytes& proof : evidence.proofs()) {
    auto word = shown_word(proof);
    if (!word) return word.error();
    words.push_back(std::move(*word));
  }
  const proto::Proposal& said = words.front()->body.proposal();
  const bool fits =
      words.front()->body.has_proposal() && words.front()->site == leader_of(said.global_view()) &&
      said.sequence() == evidence.sequence() && said.digest() == evidence.digest() &&
      said.global_view() == evidence.global_view() && said.local_view() == evidence.local_view();
  if (!fits) return bad_input("evidence of something else");
  if (evidence.kind() == proto::EVIDENCE_ORDERED) return ordering(words);
  return words.size() == 1 ? Status() : bad_input("more than a proposal");
}

Status Decoder::evidence(const proto::Evidence& evidence) const {
  if (!crypto::Digest::from(evidence.digest())) return bad_input("evidence without a digest");
  if (evidence.kind() == proto::EVIDENCE_PREPARED) return prepared(evidence);
  if (evidence.kind() == proto::EVIDENCE_NONE) return bad_input("evidence of nothing");
  return proposed(evidence);
}

template <class State>
Status Decoder::state(const State& state) const {
  if (static_cast<std::uint32_t>(state.evidence_size()) > shape_.global_window + kWindowSlack) {
    return Error{ErrorCode::kTooLarge, "a report of more than the window"};
  }
  for (const proto::Evidence& one : state.evidence()) {
    if (one.sequence() <= state.aru()) return bad_input("a report of what is ordered");
    const Status status = evidence(one);
    if (!status) return status;
  }
  return {};
}

// --- messages of servers

Result<ServerWord> Decoder::shown_server(const Bytes& encoded) const {
  const auto header = wire::read<wire::SignedHeader>(encoded, "word of a server");
  if (!header) return header.error();
  if (header->site() != shape_.self || header->server() >= site().peers) {
    return bad_input("a word of an unknown server");
  }
  auto body = wire::read<proto::ServerMessage>(header->body(), "word of a server");
  if (!body) return body.error();
  const Status status = signatures_.check_header(*header);
  if (!status) return status.error();
  return ServerWord{header->server(), std::move(*body), encoded};
}

Status Decoder::reports(const google::protobuf::RepeatedPtrField<Bytes>& headers,
                        Message& message) const {
  if (static_cast<std::uint32_t>(headers.size()) != site().quorum()) {
    return bad_input("reports of no quorum");
  }
  for (const Bytes& encoded : headers) {
    auto word = shown_server(encoded);
    if (!word) return word.error();
    // As the message that shows them asked for.
    const bool local = message.body.has_new_local_view();
    Status status = bad_input("a report of something else");
    if (local && word->body.has_local_state()) status = state(word->body.local_state());
    if (!local && word->body.has_global_state()) status = state(word->body.global_state());
    if (!status) return status;
    message.servers.push_back(std::move(*word));
  }
  return {};
}

// Others' words: a NEW_LOCAL_VIEW counts as if its signer had brought it.
Status Decoder::passed_on(Message& message) const {
  const proto::PassedOn shown = message.body.passed_on();
  if (static_cast<std::uint32_t>(shown.headers_size()) > site().peers) {
    return Error{ErrorCode::kTooLarge, "too much passed on"};
  }
  for (const Bytes& encoded : shown.headers()) {
    auto word = shown_server(encoded);
    if (!word) return word.error();
    if (word->body.has_new_local_view() && shown.headers_size() == 1) {
      message.from = {shape_.self, word->from};
      message.body = word->body;
      message.header = word->header;
      return inside(message);
    }
    if (!word->body.has_new_rep()) return bad_input("something else passed on");
    message.servers.push_back(std::move(*word));
  }
  return {};
}

Status Decoder::together(const proto::SignTogether& group) const {
  const auto most = static_cast<int>(shape_.global_window + kWindowSlack);
  const bool fits = group.leaves_size() > 0 && group.leaves_size() <= most &&
                    group.leaves_size() == group.sequences_size();
  if (!fits) return bad_input("statements to sign of impossible number");
  for (const Bytes& leaf : group.leaves()) {
    if (!crypto::Digest::from(leaf)) return bad_input("a statement to sign without its hash");
  }
  return {};
}

// What a message shows.
Status Decoder::inside(Message& message) const {
  const proto::ServerMessage& body = message.body;
  using Word = proto::SiteMessage;
  const auto show = [&](const Bytes& encoded, std::optional<Word::MessageCase> what) {
    auto word = shown_word(encoded);
    if (!word) return Status(word.error());
    if (what && (*word)->body.message_case() != *what)
      return Status(bad_input("a word of another kind"));
    message.sites.push_back(std::move(*word));
    return Status();
  };
  Status status;
  if (body.has_prepare()) {
    return check_round_length(body.prepare().sequence(), body.prepare().following());
  }
  if (body.has_local_state()) return state(body.local_state());
  if (body.has_global_state()) return state(body.global_state());
  if (body.has_global_states()) return reports(body.global_states().states(), message);
  if (body.has_passed_on()) return passed_on(message);
  if (body.has_global_view_proof()) {
    const auto& words = body.global_view_proof().words();
    if (static_cast<std::size_t>(words.size()) > shape_.sites.size()) {
      return Error{ErrorCode::kTooLarge, "words of more than all sites"};
    }
    for (const Bytes& encoded : words) {
      if (status) status = show(encoded, std::nullopt);  // who acts in a view is there, too
    }
    return status;
  }
  if (body.has_sign_together()) return together(body.sign_together());
  if (body.has_request_global_state()) {
    return show(body.request_global_state().aru_message(), Word::kAruMessage);
  }
  if (body.has_new_local_view()) {
    const auto& constraints = body.new_local_view().constraints();
    if (static_cast<std::size_t>(constraints.size()) > shape_.sites.size()) {
      return Error{ErrorCode::kTooLarge, "constraints of more than all sites"};
    }
    for (const Bytes& encoded : constraints) {
      if (status) status = show(encoded, Word::kGlobalConstraint);
    }
    return status ? reports(body.new_local_view().states(), message) : status;
  }
  if (!body.has_ordered()) return status;
  if (static_cast<std::size_t>(body.ordered().accepts_size()) > shape_.sites.size()) {
    return Error{ErrorCode::kTooLarge, "accepts of more than all sites"};
  }
  status = show(body.ordered().proposal(), Word::kProposal);
  for (const Bytes& encoded : body.ordered().accepts()) {
    if (status) status = show(encoded, Word::kAccept);
  }
  return status ? ordering(message.sites) : status;
}

// The batch that comes with it, by the digest that the message names.
Status Decoder::batch(const Bytes& attachment, Message& message) const {
  const proto::ServerMessage& body = message.body;
  const Bytes* digest = nullptr;
  if (body.has_payload()) digest = &body.payload().digest();
  if (body.has_ordered()) digest = &message.sites.front()->body.proposal().digest();
  if (digest == nullptr) return {};
  auto batch = wire::decode_batch(attachment);
  if (!batch) return batch.error();
  if ((*batch)->digest.view() != *digest) {
    return bad_input("a batch that does not match its digest");
  }
  message.batch = std::move(*batch);
  return {};
}

// Only the updates of a PrePrepare are checked, because a site has found all others valid.
Status Decoder::round(const Bytes& attachment, Message& message, bool check_items) const {
  auto batches = decode_round(message.body.pre_prepare(), attachment);
  if (!batches) return batches.error();
  message.round = std::move(*batches);
  if (!check_items) return {};
  for (const wire::BatchPtr& batch : message.round) {
    if (Status canonical = wire::check_canonical(*batch); !canonical) return canonical;
    for (const Bytes& item : batch->items) {
      if (Status valid = signatures_.check_item(item); !valid) return valid;
    }
  }
  return {};
}

}  // namespace

bool is_signed(const proto::ServerMessage& body) {
  return body.has_pre_prepare() || body.has_prepare() || body.has_new_rep() ||
         body.has_local_state() || body.has_global_state() || body.has_new_local_view();
}

Result<std::shared_ptr<const Message>> decode_message(const Shape& shape,
                                                      const Signatures& signatures, ServerId from,
                                                      const wire::SignedHeader& header,
                                                      const Bytes& attachment, bool trusted) {
  auto message = std::make_shared<Message>();
  message->from = from;
  auto read = wire::read<proto::ServerMessage>(header.body(), "message of Steward");
  if (!read) return read.error();
  message->body = std::move(*read);
  const proto::ServerMessage& body = message->body;
  if (body.message_case() == proto::ServerMessage::MESSAGE_NOT_SET) {
    return bad_input("an unknown message");
  }
  if (is_signed(body)) {
    const Status status = trusted ? Status() : signatures.check_header(header);
    if (!status) return status.error();
    message->header = header.SerializeAsString();
  }
  const Decoder decoder(shape, signatures);
  Status status = decoder.inside(*message);
  if (status) status = decoder.batch(attachment, *message);
  if (status && body.has_pre_prepare()) status = decoder.round(attachment, *message, !trusted);
  if (!status) return status.error();
  return std::shared_ptr<const Message>(std::move(message));
}

Result<SiteWordPtr> decode_word(const Shape& shape, const Signatures& signatures,
                                const wire::SiteData& data) {
  const Decoder decoder(shape, signatures);
  return decoder.word(data);
}

}  // namespace steward::hierarchy
