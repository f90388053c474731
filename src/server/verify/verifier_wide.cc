// What sites say to each other, checked: Verifier. The sender's own vote is proven by its
// message, here as in every certificate of a site (docs/protocols/sites.md).

#include <set>

#include "crypto/merkle.h"
#include "protocol/site/blink/link.h"
#include "server/verify/verifier.h"
#include "server/verify/verifier_parts.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

// A message of a site that holds only numbers and a digest, or one of each for every site.
constexpr std::size_t kShortWideBytes = 256;
constexpr std::size_t kListOfSitesBytes = 64 * limits::kMaxSites + kShortWideBytes;

// So deep the certificates inside a certificate are checked. Only older releases nest them deeper.
constexpr int kCheckedDepth = 3;

Error too_large(const char* what) { return {ErrorCode::kTooLarge, what}; }

Status check_late_names(const Bytes& body) {
  constexpr std::size_t kKeyBytes = 64;
  if (body.size() > kKeyBytes * limits::kMaxNamedUpdates ||
      wire::count_fields(body, {wire::LateNames::kKeysFieldNumber}) > limits::kMaxNamedUpdates) {
    return too_large("too many names of late updates");
  }
  const auto names = wire::read<wire::LateNames>(body, "names of late updates");
  return names ? Status() : Status(names.error());
}

}  // namespace

// --- the table

enum class Verifier::Wide { kPbft, kPaxos, kBoth };

struct Verifier::WideRule {
  int content;  // of the message in a leaf
  Wide where;
  std::size_t most_bytes;  // of the body; its check may allow less
  Status (Verifier::*check)(SiteId sender, const wire::AgreementMessage& body, Work& work) const;
};

// One line for each content that a site may send another. What has no line is refused; what has one
// goes through its check and no other. A batch comes beside it where batch_beside says so.
const std::vector<Verifier::WideRule>& Verifier::wide_rules() {
  using enum Wide;
  using A = wire::AgreementMessage;
  using V = Verifier;
  constexpr std::size_t kAny = limits::kMaxSiteDataBytes;
  static const std::vector<WideRule> rules = {
      {A::kPrePrepare, kPbft, kShortWideBytes, nullptr},
      {A::kPrepare, kPbft, kShortWideBytes, nullptr},
      {A::kCommit, kPbft, kShortWideBytes, nullptr},
      {A::kCheckpoint, kPbft, kShortWideBytes, nullptr},
      {A::kProposal, kPaxos, kShortWideBytes, nullptr},
      {A::kAccept, kPaxos, kShortWideBytes, nullptr},
      {A::kStatus, kBoth, kShortWideBytes, nullptr},
      {A::kCommitted, kBoth, kAny, &V::check_wide_certificate},
      {A::kStableCheckpoint, kBoth, kAny, &V::check_wide_certificate},
      {A::kFetchBatch, kBoth, kShortWideBytes, nullptr},
      {A::kBatchShown, kBoth, kShortWideBytes, nullptr},
      {A::kViewChange, kBoth, limits::kMaxWideViewChangeBytes, &V::check_wide_view_change},
      {A::kNewView, kBoth, kListOfSitesBytes, &V::check_wide_new_view},
      {A::kEvidence, kPbft, kAny, &V::check_wide_evidence},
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
  const auto body = wire::read<wire::AgreementMessage>(leaf.body(), "wide message");
  if (!body) return body.error();
  const WideRule* rule = wide_rule_for(*body);
  if (rule == nullptr) return bad_input("a message that has no place among sites");
  if (leaf.body().size() > rule->most_bytes) return too_large("a message too large for its kind");
  if (rule->check != nullptr) {
    const Status status = (this->*rule->check)(sender, *body, work);
    if (!status) return status;
  }
  if (const Bytes* digest = batch_beside(*body)) {
    const SiteConfig& site = config_.sites[sender];
    const bool is_vouched =
        body->has_proposal() && site.protocol == LocalProtocol::kPbft && site.faults > 0;
    return check_wide_batch(leaf.attachment(), *digest, work,
                            is_vouched ? Source::kProposalOfPbftSite : Source::kServer);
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
  const bool names = leaf.type() == wire::LEAF_NAMES;
  if (!message && !acknowledgement && !update && !life && !names &&
      leaf.type() != wire::LEAF_SKIP) {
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
  if (update) return check_wide_update(leaf.body(), work, Source::kServer);
  if (names) return check_late_names(leaf.body());
  if (life && !wire::is_ours(wire::schema_of<wire::SiteLife>(), leaf.body())) {
    return bad_input("a site's life in an unusual encoding");
  }
  if (acknowledgement && (leaf.body().size() > limits::kMaxSites * kShortWideBytes ||
                          !wire::is_ours(wire::schema_of<wire::AckVector>(), leaf.body()))) {
    return bad_input("an acknowledgement in an unusual encoding");
  }
  if (leaf.type() == wire::LEAF_SKIP && !leaf.body().empty())
    return bad_input("a skip with a body");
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
Status Verifier::check_wide_batch(const Bytes& attachment, const Bytes& digest, Work& work,
                                  Source source) const {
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
    if (Status checked = check_wide_update(update, work, source); !checked) return checked;
  }
  return config_.wide == WideProtocol::kPbft ? wire::check_canonical(**batch) : Status();
}

// Under wide Paxos sites are correct, and only one that ran an older release passes on padding.
// Refusing that would block its link.
Status Verifier::check_wide_update(BytesView encoded, Work& work, Source source) const {
  if (config_.wide == WideProtocol::kPbft) return check_proposed_update(encoded, work);
  const auto update = check_update(encoded, work, source);
  return update ? Status() : Status(update.error());
}

// --- certificates

// A quorum of sites stands behind it: those with proofs, and the sender, for which its signature on
// the certificate speaks. (If the sender lies, the others are still all but F - 1 honest.) Wide
// Paxos proves nothing, since its sites do not lie.
Status Verifier::check_wide_certificate(SiteId sender, const wire::AgreementMessage& body,
                                        Work& work) const {
  return config_.wide == WideProtocol::kPbft ? check_wide_quorum(sender, body, 0, work) : Status();
}

Status Verifier::check_wide_quorum(SiteId sender, const wire::AgreementMessage& body, int depth,
                                   Work& work) const {
  const Certificate certificate = certificate_in(body);
  if (static_cast<std::size_t>(certificate.proofs->size()) > limits::kMaxSites) {
    return too_large("too many proofs");
  }
  std::set<SiteId> voters;
  for (const Bytes& encoded : *certificate.proofs) {
    const auto proof = wire::read<wire::SiteData>(encoded, "proof");
    if (!proof) return proof.error();
    if (Status valid = check_wide_vote(*proof, certificate.vote, depth, work); !valid) return valid;
    if (!voters.insert(proof->site()).second) return bad_input("two proofs of one site");
  }
  voters.insert(sender);
  if (voters.size() < config_.quorums().quorum())
    return bad_input("too few sites for a certificate");
  return {};
}

// One message of a site, shown by another one. What it says is not examined.
Status Verifier::check_wide_proof(const wire::SiteData& proof, Work& work) const {
  if (proof.site() >= keys_->sites.size() || proof.leaves_size() != 1) {
    return bad_input("a proof of impossible shape");
  }
  if (!proof.leaves(0).attachment().empty()) return bad_input("an attachment without use");
  const Status status = check_path(proof, proof.leaves(0));
  return status ? check_site_signature(proof, work) : status;
}

// A site stands behind a vote if it has cast it, or has sent a certificate for it.
Status Verifier::check_wide_vote(const wire::SiteData& proof, const Bytes& vote, int depth,
                                 Work& work) const {
  if (Status valid = check_wide_proof(proof, work); !valid) return valid;
  const wire::Leaf& leaf = proof.leaves(0);
  if (leaf.type() != wire::LEAF_MESSAGE) return bad_input("a proof of something else");
  if (leaf.body() == vote) return {};
  const auto body = wire::read<wire::AgreementMessage>(leaf.body(), "proof");
  if (!body) return body.error();
  const Certificate inner = certificate_in(*body);
  if (inner.proofs == nullptr || inner.vote != vote) return bad_input("a proof of something else");
  return depth < kCheckedDepth ? check_wide_quorum(proof.site(), *body, depth + 1, work) : Status();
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
  const auto proof = wire::read<wire::SiteData>(body.evidence().header(), "evidence");
  if (!proof) return proof.error();
  if (Status valid = check_wide_proof(*proof, work); !valid) return valid;
  const wire::Leaf& leaf = proof->leaves(0);
  const auto content = static_cast<int>(wire::first_field(leaf.body()));
  const bool about_views =
      content == wire::AgreementMessage::kViewChange || content == wire::AgreementMessage::kNewView;
  if (leaf.type() != wire::LEAF_MESSAGE || !about_views) {
    return bad_input("evidence of something else");
  }
  return check_wide_message(proof->site(), leaf, work);
}

Status Verifier::check_wide_view_change(SiteId sender, const wire::AgreementMessage& said,
                                        Work& work) const {
  const wire::ViewChange& body = said.view_change();
  const auto most = 2 * static_cast<std::size_t>(config_.ordering.wide_checkpoint_interval);
  if (static_cast<std::size_t>(body.candidates_size()) > most) {
    return Error{ErrorCode::kTooLarge, "a view change for more than the window"};
  }
  if (config_.wide != WideProtocol::kPbft) return {};
  if (static_cast<std::size_t>(body.known_size()) > limits::kMaxSites) {
    return too_large("a view change that knows of more than all sites");
  }
  if (body.checkpoint().ByteSizeLong() > 0) {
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

Status Verifier::check_wide_births(const wire::ViewChange& body, Work& work) const {
  std::set<SiteId> born;
  for (const Bytes& said : body.births()) {
    const auto proof = wire::read<wire::SiteData>(said, "birth");
    if (!proof) return proof.error();
    if (Status valid = check_wide_proof(*proof, work); !valid) return valid;
    const wire::Leaf& leaf = proof->leaves(0);
    if (leaf.type() != wire::LEAF_LIFE ||
        !wire::is_ours(wire::schema_of<wire::SiteLife>(), leaf.body())) {
      return bad_input("something else where a birth is shown");
    }
    if (!born.insert(proof->site()).second) return bad_input("two births of one site");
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
  std::set<SiteId> voters;
  for (const Bytes& encoded : candidate.proofs()) {
    const auto proof = wire::read<wire::SiteData>(encoded, "proof");
    if (!proof) return proof.error();
    const Bytes& vote = proof->site() == leader ? votes.proposal : votes.echo;
    if (Status valid = check_wide_vote(*proof, vote, 0, work); !valid) return valid;
    if (!voters.insert(proof->site()).second) return bad_input("two proofs of one site");
  }
  voters.insert(sender);
  if (voters.size() < quorums.quorum() || !voters.contains(leader)) {
    return bad_input("a prepared certificate without a quorum");
  }
  return {};
}

}  // namespace steward::verify
