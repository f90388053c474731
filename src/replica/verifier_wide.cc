// What sites say to each other, checked: replica::Verifier. The sender's own vote is proven by its
// message, here as in every certificate of a site (docs/protocols/logical-machine.md).

#include <set>

#include "crypto/merkle.h"
#include "replica/verifier.h"
#include "replica/verifier_parts.h"
#include "site/blink/link.h"
#include "site/site_memory.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::replica {
namespace {

// What has to be left free beside a word that another site passes on: for the signature and the way
// to its root, and for what a site's machine leaves free itself.
constexpr std::size_t kAroundWord = 72 << 10;

// Is this a certificate for what `vote` is for?
bool certifies(const Bytes& encoded, BytesView vote) {
  wire::AgreementMessage body;
  if (!body.ParseFromString(encoded)) return false;
  const Certificate certificate = certificate_in(body);
  return certificate.proofs != nullptr && certificate.vote == vote;
}

}  // namespace

// --- the table

enum class Verifier::Wide { kPbft, kPaxos, kBoth };

struct Verifier::WideRule {
  int content;  // of the message in a leaf
  Wide where;
  // Certificates compare votes byte by byte. One in another encoding than ours, though well signed,
  // would spoil all that it became part of.
  bool vote;
  Status (Verifier::*check)(SiteId sender, const wire::AgreementMessage& body, Work& work) const;
};

// One line for each content that a site may send another. What has no line is refused; what has one
// goes through its check and no other. A batch comes beside it where batch_beside says so.
const std::vector<Verifier::WideRule>& Verifier::wide_rules() {
  using enum Wide;
  using A = wire::AgreementMessage;
  using V = Verifier;
  static const std::vector<WideRule> rules = {
      {A::kPrePrepare, kPbft, true, nullptr},
      {A::kPrepare, kPbft, true, nullptr},
      {A::kCommit, kPbft, true, nullptr},
      {A::kCheckpoint, kPbft, true, nullptr},
      {A::kProposal, kPaxos, false, nullptr},
      {A::kAccept, kPaxos, false, nullptr},
      {A::kStatus, kBoth, false, nullptr},
      {A::kCommitted, kBoth, false, &V::check_wide_certificate},
      {A::kStableCheckpoint, kBoth, false, &V::check_wide_certificate},
      {A::kFetchBatch, kBoth, false, nullptr},
      {A::kBatchShown, kBoth, false, nullptr},
      {A::kViewChange, kBoth, false, &V::check_wide_view_change},
      {A::kNewView, kBoth, false, &V::check_wide_new_view},
      {A::kEvidence, kPbft, false, &V::check_wide_evidence},
  };
  return rules;
}

const Verifier::WideRule* Verifier::wide_rule_for(const wire::AgreementMessage& body) const {
  const Wide other = config_.wide == WideProtocol::kPbft ? Wide::kPaxos : Wide::kPbft;
  for (const WideRule& rule : wide_rules()) {
    if (rule.content == body.message_case() && rule.where != other) return &rule;
  }
  return nullptr;
}

Status Verifier::check_wide_message(SiteId sender, const wire::Leaf& leaf, Work& work) const {
  const auto body = read_any<wire::AgreementMessage>(leaf.body(), "wide message");
  if (!body) return body.error();
  const WideRule* rule = wide_rule_for(*body);
  if (rule == nullptr) return bad_input("a message that has no place among sites");
  if (rule->vote && !wire::is_ours(wire::schema_of<wire::AgreementMessage>(), leaf.body())) {
    return bad_input("a vote in an unusual encoding");
  }
  if (rule->check != nullptr) {
    const Status status = (this->*rule->check)(sender, *body, work);
    if (!status) return status;
  }
  if (const Bytes* digest = batch_beside(*body)) {
    return check_wide_batch(leaf.attachment(), *digest, work);
  }
  return leaf.attachment().empty() ? Status() : Status(bad_input("an attachment without use"));
}

// --- leaves and their signatures

Status Verifier::check_site_data(const wire::SiteData& data, Work& work) const {
  if (data.site() >= keys_->sites.size() || data.site() == self_.site) {
    return bad_input("site data of an unknown site");
  }
  const bool sized = data.leaf_count() > 0 && data.leaf_count() <= limits::kMaxLeavesPerBatch &&
                     data.leaves_size() > 0 &&
                     static_cast<std::uint32_t>(data.leaves_size()) <= data.leaf_count();
  if (!sized) return bad_input("site data of impossible shape");
  if (data.ByteSizeLong() > limits::kMaxSiteDataBytes) {
    return Error{ErrorCode::kTooLarge, "site data too large"};
  }
  // Whoever passes site data on can take leaves away. What is left must be without a gap, or the
  // queue of the receiver would count as come what is not there.
  std::uint64_t last = 0;
  bool acknowledged = false;
  for (const wire::Leaf& leaf : data.leaves()) {
    if (leaf.type() == wire::LEAF_ACK) {
      if (std::exchange(acknowledged, true)) return bad_input("two acknowledgements at once");
    } else {
      if (last != 0 && leaf.link_sequence() != last + 1) return bad_input("a gap in site data");
      if (last != 0 && leaf.type() == wire::LEAF_SKIP) return bad_input("a skip out of place");
      last = leaf.link_sequence();
    }
    const Status status = check_leaf(data, leaf, work);
    if (!status) return status;
  }
  return check_site_signature(data, work);
}

Status Verifier::check_leaf(const wire::SiteData& data, const wire::Leaf& leaf, Work& work) const {
  const bool message = leaf.type() == wire::LEAF_MESSAGE;
  const bool acknowledgement = leaf.type() == wire::LEAF_ACK;
  const bool update = leaf.type() == wire::LEAF_UPDATE;
  const bool life = leaf.type() == wire::LEAF_LIFE;
  if (!message && !acknowledgement && !update && !life && leaf.type() != wire::LEAF_SKIP) {
    return bad_input("a leaf of an unknown type");
  }
  if (leaf.destination() != (acknowledgement ? site::blink::kEverySite : self_.site)) {
    return bad_input("a leaf for another site");
  }
  // Between them there is always a next one.
  if (!acknowledgement && (leaf.link_sequence() == 0 || leaf.link_sequence() == ~0ULL)) {
    return bad_input("an impossible link sequence");
  }
  if (!message && !leaf.attachment().empty()) return bad_input("an attachment without use");
  const Status status = check_path(data, leaf);
  if (!status) return status;
  // It is shown to others, so nothing may make it larger.
  if (life && !wire::is_ours(wire::schema_of<wire::SiteLife>(), leaf.body())) {
    return bad_input("a site's life in an unusual encoding");
  }
  if (update) {
    const auto checked = check_update(leaf.body(), work);
    return checked ? Status() : Status(checked.error());
  }
  return message ? check_wide_message(data.site(), leaf, work) : Status();
}

Status Verifier::check_path(const wire::SiteData& data, const wire::Leaf& leaf) const {
  std::vector<crypto::Digest> path;
  for (const Bytes& step : leaf.path()) {
    const auto digest = crypto::Digest::from(step);
    if (!digest || path.size() == limits::kMaxLeafPath) return bad_input("a malformed path");
    path.push_back(*digest);
  }
  const Bytes statement = wire::leaf_statement(domain_, data.site(), leaf);
  const auto root = crypto::merkle_root_from_path(crypto::merkle_leaf(statement), leaf.index(),
                                                  data.leaf_count(), path);
  if (!root || root->view() != data.root()) return bad_input("a leaf that is not in its tree");
  return {};
}

// Every site has found its updates valid, or will.
Status Verifier::check_wide_batch(const Bytes& attachment, const Bytes& digest, Work& work) const {
  // A larger one could not be passed on to a site that asks for it later.
  constexpr std::size_t kEncodingBytes = 64 << 10;
  if (attachment.size() > limits::kMaxWideBatchBytes + kEncodingBytes) {
    return Error{ErrorCode::kTooLarge, "a wide batch too large"};
  }
  auto batch = wire::decode_batch(attachment);
  if (!batch) return batch.error();
  if ((*batch)->digest.view() != digest) {
    return bad_input("a wide batch that does not match its digest");
  }
  for (const Bytes& update : (*batch)->items) {
    auto checked = check_update(update, work);
    if (!checked) return checked.error();
  }
  return {};
}

// --- certificates

// A quorum of sites stands behind it: those with proofs, and the sender, for which its signature on
// the certificate speaks. (If the sender lies, the others are still all but F - 1 honest.) Wide
// Paxos proves nothing, since its sites do not lie.
Status Verifier::check_wide_certificate(SiteId sender, const wire::AgreementMessage& body,
                                        Work& work) const {
  if (config_.wide != WideProtocol::kPbft) return {};
  const Certificate certificate = certificate_in(body);
  if (static_cast<std::size_t>(certificate.proofs->size()) > limits::kMaxSites) {
    return Error{ErrorCode::kTooLarge, "too many proofs"};
  }
  std::set<SiteId> voters{sender};
  for (const Bytes& proof : *certificate.proofs) {
    const auto voter = check_wide_vote(proof, certificate.vote, true, work);
    if (!voter) return voter.error();
    voters.insert(*voter);
  }
  if (voters.size() < config_.quorums().quorum())
    return bad_input("too few sites for a certificate");
  return {};
}

// The site whose vote this is; or, with `or_word`, one that has sent such a certificate itself.
Result<SiteId> Verifier::check_wide_vote(BytesView proof, BytesView expected, bool or_word,
                                         Work& work) const {
  auto data = read_any<wire::SiteData>(proof, "proof");
  if (!data) return data.error();
  const bool known = data->site() < keys_->sites.size();
  if (!known || data->leaves_size() != 1) return bad_input("a proof of impossible shape");
  const wire::Leaf& leaf = data->leaves(0);
  const bool fits = leaf.body() == expected || (or_word && certifies(leaf.body(), expected));
  if (leaf.type() != wire::LEAF_MESSAGE || !fits || !leaf.attachment().empty()) {
    return bad_input("a proof of something else");
  }
  Status status = check_path(*data, leaf);
  if (status) status = check_site_signature(*data, work);
  if (!status) return status.error();
  return data->site();
}

// --- who leads

Status Verifier::check_wide_new_view(SiteId /*sender*/, const wire::AgreementMessage& body,
                                     Work& /*work*/) const {
  const auto named = static_cast<std::size_t>(body.new_view().view_changes_size());
  if (named <= limits::kMaxSites) return {};
  return Error{ErrorCode::kTooLarge, "a new view of more than all sites"};
}

// Another site's word, passed on: it counts as if that one had sent it.
Status Verifier::check_wide_evidence(SiteId /*sender*/, const wire::AgreementMessage& body,
                                     Work& work) const {
  const auto data = read_any<wire::SiteData>(body.evidence().header(), "evidence");
  if (!data) return data.error();
  if (data->site() >= keys_->sites.size() || data->leaves_size() != 1) {
    return bad_input("evidence of impossible shape");
  }
  const wire::Leaf& leaf = data->leaves(0);
  wire::AgreementMessage shown;
  const bool fits = leaf.type() == wire::LEAF_MESSAGE && leaf.attachment().empty() &&
                    shown.ParseFromString(leaf.body()) &&
                    (shown.has_view_change() || shown.has_new_view());
  if (!fits) return bad_input("evidence of something else");
  Status status = check_path(*data, leaf);
  if (status) status = check_site_signature(*data, work);
  return status ? check_wide_message(data->site(), leaf, work) : status;
}

Status Verifier::check_wide_view_change(SiteId sender, const wire::AgreementMessage& said,
                                        Work& work) const {
  const wire::ViewChange& body = said.view_change();
  const auto most = 2 * static_cast<std::size_t>(config_.ordering.wide_checkpoint_interval);
  if (static_cast<std::size_t>(body.candidates_size()) > most) {
    return Error{ErrorCode::kTooLarge, "a view change for more than the window"};
  }
  // The others have to be shown what a new view is made of.
  if (said.ByteSizeLong() > limits::kMaxSiteDataBytes - kAroundWord) {
    return Error{ErrorCode::kTooLarge, "a view change that could not be passed on"};
  }
  if (config_.wide != WideProtocol::kPbft) return {};
  if (body.checkpoint().sequence() > 0) {
    wire::AgreementMessage checkpoint;
    *checkpoint.mutable_stable_checkpoint() = body.checkpoint();
    const Status status = check_wide_certificate(sender, checkpoint, work);
    if (!status) return status;
  }
  for (const wire::Candidate& candidate : body.candidates()) {
    const Status status = check_wide_candidate(sender, candidate, work);
    if (!status) return status;
  }
  return check_wide_births(body, work);
}

// What is no birth is passed over, here and by the machine, as the first release passed over all.
Status Verifier::check_wide_births(const wire::ViewChange& body, Work& work) const {
  std::set<SiteId> born;
  for (const Bytes& said : body.births()) {
    const auto shown = site::read_birth(said);
    if (!shown) continue;
    const wire::SiteData& data = shown->data;
    if (data.site() >= keys_->sites.size() || !born.insert(data.site()).second) {
      return bad_input("a birth of an unknown site, or two of one");
    }
    Status status = check_path(data, data.leaves(0));
    if (status) status = check_site_signature(data, work);
    if (!status) return status;
  }
  return {};
}

// A prepared certificate: a quorum with the leader site's PrePrepare, and Prepares of others. The
// sender is one of them, and needs no proof.
Status Verifier::check_wide_candidate(SiteId sender, const wire::Candidate& candidate,
                                      Work& work) const {
  const Quorums quorums = config_.quorums();
  if (static_cast<std::size_t>(candidate.proofs_size()) > limits::kMaxSites) {
    return Error{ErrorCode::kTooLarge, "too many proofs"};
  }
  const auto leader = static_cast<SiteId>(candidate.view() % quorums.peers);
  const PreparedVotes votes = votes_for(candidate);
  std::set<SiteId> voters{sender};
  for (const Bytes& proof : candidate.proofs()) {
    wire::SiteData data;
    if (!data.ParseFromString(proof)) return bad_input("malformed proof");
    const Bytes& expected = data.site() == leader ? votes.proposal : votes.echo;
    const auto voter = check_wide_vote(proof, expected, false, work);
    if (!voter) return voter.error();
    voters.insert(*voter);
  }
  if (voters.size() < quorums.quorum() || !voters.contains(leader)) {
    return bad_input("a prepared certificate without a quorum");
  }
  return {};
}

}  // namespace steward::replica
