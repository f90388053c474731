// The table of the edge: everything that one server may say to another
// (docs/architecture.md#message-validation).

#include "server/verify/verifier.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

// Where it may be said: in sites of the composed architecture, by their protocol, or in those of
// Steward. A trusted node also takes all that a Paxos server takes, whereas an executor takes only
// what names it.
enum Where : std::uint8_t {
  kPbft = 1,
  kPaxos = 2,
  kSteward = 4,
  kComposed = 3,
  kAll = 7,
  kAtNode = 8,
  kAtExecutor = 16,
  kAtMember = 24,
  kAnywhere = 31,
};

// The first two are servers that vote, and the next two are in the receiver's site.
enum class From { kSite, kAnySite, kExecutor, kMember, kAnybody };

Status check_sender(From allowed, bool is_near, bool is_executor) {
  if (!is_near && allowed != From::kAnySite && allowed != From::kAnybody) {
    return bad_input("a site's inner message from outside");
  }
  if (is_executor && (allowed == From::kSite || allowed == From::kAnySite)) {
    return bad_input("a message that an executor may not send");
  }
  if (!is_executor && allowed == From::kExecutor) {
    return bad_input("a message that only an executor may send");
  }
  return {};
}

// Whose signature is on it, if not only the connection says who it is from.
enum class Signed {
  kNot,
  kNow,    // the sender's, checked here
  kLater,  // the same, looked at when it is to convince others
};

enum class Beside { kNothing, kBatch };

// How large the body may be. Parsed, it costs a multiple of its size in memory.
enum class Most {
  kLittle,
  kCertificate,
  kViewChange,
  kPassedOn,  // a view change, with its signature around it
  kShare,
  kEvidence,
  kDeal,
  kSignedDeal,
  kSiteData,
  kWord,
  kStateRequest,
  kReport,   // on all that a server of Steward knows
  kReports,  // of a quorum, with the constraints of sites
  kDetour,
  kSignedDetour,
  kWholeFounding,
  kFrame,
};

// What goes around a view change when it is passed on: who signed it, and the signature.
constexpr std::size_t kAround = 512;
// The same around the reports of a quorum, and what stands beside them.
constexpr std::size_t kAroundReports = 64 << 10;
constexpr std::size_t kServerSignature = 64;

std::size_t most_bytes(Most most, std::size_t quorum, std::size_t checkpoint_interval) {
  const std::size_t view_change = limits::max_view_change_bytes(quorum, checkpoint_interval);
  switch (most) {
    case Most::kLittle:
      return 1 << 10;
    case Most::kCertificate:
      return 64 << 10;
    case Most::kViewChange:
      return view_change;
    case Most::kPassedOn:
      return view_change + kAround;
    case Most::kShare:
      return 3 * limits::kMaxShareBytes;
    case Most::kEvidence:
      return 4 * limits::kMaxShareBytes;
    case Most::kDeal:
      return limits::kMaxRenewalMessageBytes;
    case Most::kSignedDeal:
      return limits::kMaxRenewalMessageBytes + kAround;
    case Most::kSiteData:
      return 2 * limits::kMaxSiteDataBytes;  // see check_site_data
    case Most::kWord:
      return 256 << 10;
    case Most::kStateRequest:
      return limits::kMaxStateRequestBytes;
    case Most::kReport:
      return limits::kMaxReportsBytes / quorum;  // a quorum of them has to fit into one message
    case Most::kReports:
      return limits::kMaxFrameBytes - kAroundReports;
    case Most::kDetour:
      return limits::kMaxDetourBytes;
    case Most::kSignedDetour:
      return limits::kMaxDetourBytes + kAround;
    case Most::kWholeFounding:
      return limits::kMaxFoundingBytes;
    case Most::kFrame:
      return limits::kMaxFrameBytes;
  }
  return 0;
}

}  // namespace

struct Verifier::Rule {
  wire::Kind kind;
  int content;  // which of those that the body can hold; 0: there is no choice
  Where where;
  From from;
  Signed is_signed;
  Beside beside;
  Most most;
  Result<Inbound> (Verifier::*take)(const Arrival& in) const;
};

// One line for each content of each kind, in each composition where it has a meaning. What has no
// line is refused; what has one goes through its checks and no others.
const std::vector<Verifier::Rule>& Verifier::rules() {
  using enum wire::Kind;
  using enum From;
  using enum Signed;
  using enum Beside;
  using enum Most;
  using A = wire::AgreementMessage;
  using E = wire::LmEvent;
  using I = wire::Introduction;
  using L = wire::LinkNames;
  using P = wire::PaceMessage;
  using R = wire::RefreshMessage;
  using S = wire::hierarchy::ServerMessage;
  using T = wire::TrustedSiteMessage;
  using V = Verifier;
  static const std::vector<Rule> rules = {
      // The site's protocol. Votes are shown to others, so they are signed where peers may lie.
      {KIND_AGREEMENT, A::kPrePrepare, kPbft, kSite, kNow, kBatch, kLittle, &V::take_proposal},
      {KIND_AGREEMENT, A::kPrepare, kPbft, kSite, kNow, kNothing, kLittle, &V::take_agreement},
      {KIND_AGREEMENT, A::kCommit, kPbft, kSite, kNow, kNothing, kLittle, &V::take_agreement},
      {KIND_AGREEMENT, A::kCheckpoint, kPbft, kSite, kNow, kNothing, kLittle, &V::take_agreement},
      {KIND_AGREEMENT, A::kProposal, kPaxos, kSite, kNot, kBatch, kLittle, &V::take_proposal},
      {KIND_AGREEMENT, A::kAccept, kPaxos, kSite, kNot, kNothing, kLittle, &V::take_agreement},
      {KIND_AGREEMENT, A::kStatus, kComposed, kSite, kNot, kNothing, kLittle, &V::take_agreement},
      {KIND_AGREEMENT, A::kCommitted, kComposed, kSite, kNot, kBatch, kCertificate,
       &V::take_certificate},
      {KIND_AGREEMENT, A::kStableCheckpoint, kComposed, kSite, kNot, kNothing, kCertificate,
       &V::take_certificate},
      {KIND_AGREEMENT, A::kFetchBatch, kComposed, kSite, kNot, kNothing, kLittle,
       &V::take_agreement},
      {KIND_AGREEMENT, A::kBatchShown, kComposed, kSite, kNot, kBatch, kLittle, &V::take_agreement},
      // Who leads the site.
      {KIND_VIEW_CHANGE, A::kViewChange, kPbft, kSite, kNow, kNothing, kViewChange,
       &V::take_view_change},
      {KIND_VIEW_CHANGE, A::kViewChange, kPaxos, kSite, kNot, kNothing, kViewChange,
       &V::take_view_change},
      {KIND_VIEW_CHANGE, A::kNewView, kPbft, kSite, kNow, kNothing, kCertificate,
       &V::take_agreement},
      {KIND_VIEW_CHANGE, A::kNewView, kPaxos, kSite, kNot, kNothing, kLittle, &V::take_agreement},
      {KIND_VIEW_CHANGE, A::kEvidence, kPbft, kSite, kNot, kNothing, kPassedOn, &V::take_passed_on},
      // Who remembers what, and waits for what.
      {KIND_INTRODUCTION, I::kHello, kPbft, kSite, kNow, kNothing, kLittle, &V::take_introduction},
      {KIND_INTRODUCTION, I::kHello, kPaxos, kSite, kNot, kNothing, kLittle, &V::take_introduction},
      {KIND_INTRODUCTION, I::kHello, kSteward, kSite, kNow, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kAnswer, kAll, kSite, kNot, kNothing, kLittle, &V::take_introduction},
      {KIND_INTRODUCTION, I::kAwaited, kComposed, kSite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kAwaited, kSteward, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kDoubt, kComposed, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kSure, kComposed, kSite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kStartQuestion, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kStartAnswer, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kDigestQuestion, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kDigestAnswer, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kQuarantineQuestion, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kQuarantineAnswer, kAll, kAnySite, kNot, kNothing, kLittle,
       &V::take_introduction},
      {KIND_INTRODUCTION, I::kFounding, kAll, kAnySite, kNot, kNothing, kWholeFounding,
       &V::take_introduction},
      // The site as one machine.
      {KIND_TIMER_EXPIRED, 0, kComposed, kSite, kNow, kNothing, kLittle, &V::take_timer},
      {KIND_SITE_DATA, 0, kComposed, kAnySite, kNot, kNothing, kSiteData, &V::take_site_data},
      {KIND_LINK_NAMES, L::kInquiry, kComposed, kAnySite, kNot, kNothing, kLittle,
       &V::take_link_names},
      {KIND_LINK_NAMES, L::kReport, kComposed, kAnySite, kNot, kNothing, kLittle,
       &V::take_link_names},
      {KIND_PROPOSALS, 0, kComposed, kAnySite, kNot, kNothing, kEvidence, &V::take_proposals},
      // Key renewal. Under the Steward protocol, a server sends its peers only complaints.
      {KIND_REFRESH, R::kDeal, kAll, kSite, kNow, kNothing, kDeal, &V::take_refresh},
      {KIND_REFRESH, R::kComplaint, kAll, kSite, kNow, kNothing, kDeal, &V::take_refresh},
      {KIND_REFRESH, R::kDone, kAll, kSite, kNow, kNothing, kLittle, &V::take_refresh},
      {KIND_REFRESH, R::kOfferFieldNumber, kAll, kSite, kNow, kNothing, kLittle, &V::take_refresh},
      {KIND_REFRESH, R::kNoteFieldNumber, kAll, kSite, kNow, kNothing, kDeal, &V::take_refresh},
      {KIND_REFRESH, R::kRecoveryFieldNumber, kAll, kSite, kNow, kNothing, kDeal, &V::take_refresh},
      {KIND_RENEWAL_EVENT, E::kRefresh, kAll, kSite, kNot, kNothing, kSignedDeal,
       &V::take_renewal_event},
      {KIND_RENEWAL_EVENT, E::kRefreshOrder, kComposed, kSite, kNot, kNothing, kLittle,
       &V::take_renewal_event},
      // The speed of leaders and links.
      {KIND_PACE, P::kEcho, kAll, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kEchoAnswer, kAll, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kImpatient, kComposed, kSite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kImpatient, kSteward, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kLinkQuestion, kComposed, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kLinkAnswer, kComposed, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kConvicted, kComposed, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      {KIND_PACE, P::kTimeout, kComposed, kSite, kNot, kNothing, kCertificate,
       &V::take_shown_timeout},
      {KIND_PACE, P::kCondition, kAll, kAnySite, kNot, kNothing, kLittle, &V::take_pace},
      // In all compositions.
      {KIND_DETOUR, 0, kAll, kAnySite, kLater, kNothing, kDetour, &V::take_detour},
      {KIND_DETOURED, 0, kAll, kAnySite, kNot, kNothing, kSignedDetour, &V::take_detoured},
      {KIND_SHARE, 0, kAll, kSite, kLater, kNothing, kShare, &V::take_share},
      {KIND_SHARE_REQUEST, 0, kAll, kSite, kNot, kNothing, kLittle, &V::take_share_request},
      {KIND_ACCUSATION, 0, kAll, kSite, kNot, kNothing, kEvidence, &V::take_accusation},
      {KIND_FORWARD, 0, kAll, kAnySite, kNot, kNothing, kFrame, &V::take_updates},
      {KIND_STATE_REQUEST, 0, kAnywhere, kAnybody, kNot, kNothing, kStateRequest,
       &V::take_state_request},
      {KIND_STATE, 0, kAnywhere, kAnybody, kNot, kNothing, kFrame, &V::take_state},
      // Between trusted nodes and executors.
      {KIND_DELIVERY, 0, kAtExecutor, kSite, kLater, kBatch, kLittle, &V::take_delivery},
      {KIND_TRUSTED_SITE, T::kPosition, kAtExecutor, kSite, kNot, kNothing, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kReport, kAtMember, kExecutor, kNot, kNothing, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kBatchRequest, kAtMember, kExecutor, kNot, kNothing, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kShownDelivery, kAtExecutor, kExecutor, kNot, kBatch, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kShownState, kAtExecutor, kExecutor, kNot, kNothing, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kPagesRequest, kAtMember, kSite, kNot, kNothing, kLittle,
       &V::take_trusted_site},
      {KIND_TRUSTED_SITE, T::kPagesAnswer, kAtNode, kMember, kNot, kNothing, kFrame,
       &V::take_pages},
      // Steward.
      {KIND_SITE_WORD, 0, kSteward, kAnySite, kNot, kBatch, kWord, &V::take_site_word},
      {KIND_HIERARCHY, S::kPrePrepare, kSteward, kSite, kNow, kBatch, kLittle, &V::take_hierarchy},
      {KIND_HIERARCHY, S::kPrepare, kSteward, kSite, kNow, kNothing, kLittle, &V::take_hierarchy},
      {KIND_HIERARCHY, S::kNewRep, kSteward, kSite, kNow, kNothing, kLittle, &V::take_hierarchy},
      {KIND_HIERARCHY, S::kRequestLocalState, kSteward, kSite, kNot, kNothing, kLittle,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kLocalState, kSteward, kSite, kNow, kNothing, kReport,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kNewLocalView, kSteward, kSite, kNow, kNothing, kReports,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kAruRequest, kSteward, kSite, kNot, kNothing, kLittle,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kRequestGlobalState, kSteward, kSite, kNot, kNothing, kCertificate,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kGlobalState, kSteward, kSite, kNow, kNothing, kReport,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kGlobalStates, kSteward, kSite, kNot, kNothing, kReports,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kStanding, kSteward, kAnySite, kNot, kNothing, kLittle,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kGlobalViewProof, kSteward, kAnySite, kNot, kNothing, kCertificate,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kPassedOn, kSteward, kSite, kNot, kNothing, kFrame, &V::take_hierarchy},
      {KIND_HIERARCHY, S::kOrdered, kSteward, kAnySite, kNot, kBatch, kCertificate,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kHearingCheck, kSteward, kAnySite, kNot, kNothing, kLittle,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kFetchPayload, kSteward, kAnySite, kNot, kNothing, kLittle,
       &V::take_hierarchy},
      {KIND_HIERARCHY, S::kPayload, kSteward, kAnySite, kNot, kBatch, kLittle, &V::take_hierarchy},
      {KIND_HIERARCHY, S::kSignTogether, kSteward, kSite, kNot, kNothing, kCertificate,
       &V::take_hierarchy},
  };
  return rules;
}

const Verifier::Rule* Verifier::rule_for(const wire::Envelope& envelope) const {
  const Where composed = local_signs_ ? kPbft : kPaxos;
  const SiteConfig& site = config_.sites[self_.site];
  int here = config_.wide == WideProtocol::kSteward ? kSteward : composed;
  if (site.has_executors()) here = site.is_executor(self_.server) ? kAtExecutor : here | kAtNode;
  // Where there is a choice, a well-formed body holds nothing else: see take_….
  const auto content = static_cast<int>(wire::first_field(envelope.body()));
  for (const Rule& rule : rules()) {
    const bool fits = rule.kind == envelope.kind() && (rule.where & here) != 0 &&
                      (rule.content == 0 || rule.content == content);
    if (fits) return &rule;
  }
  return nullptr;
}

// The same for all that comes, whatever it is.
Result<Inbound> Verifier::decode(ServerId from, const wire::Envelope& envelope, bool trusted,
                                 Work& work) const {
  const Rule* rule = rule_for(envelope);
  if (rule == nullptr) return bad_input("a message that has no place in its kind, or not here");
  const SiteConfig& site = config_.sites[self_.site];
  const bool is_near = from.site == self_.site;
  const Status allowed =
      check_sender(rule->from, is_near, is_near && site.is_executor(from.server));
  if (!allowed) return allowed.error();
  const std::size_t most =
      most_bytes(rule->most, site.quorums().quorum(), config_.ordering.checkpoint_interval);
  if (envelope.body().size() > most || envelope.signature().size() > kServerSignature) {
    return Error{ErrorCode::kTooLarge, "a message too large for its kind"};
  }
  if (rule->beside == Beside::kNothing && !envelope.attachment().empty()) {
    return bad_input("an attachment without use");
  }
  if (rule->is_signed == Signed::kNot) {
    if (!envelope.signature().empty()) return bad_input("a signature without use");
    return (this->*rule->take)({from, envelope, trusted, {}, work});
  }
  const wire::SignedHeader header = header_of(envelope);
  if (rule->is_signed == Signed::kNow && !trusted) {
    const Status status = check_header(header, envelope.kind(), work);
    if (!status) return status.error();
  }
  return (this->*rule->take)({from, envelope, trusted, header.SerializeAsString(), work});
}

// What a server of this site signed, shown by another one: it counts as if its signer had brought
// it, for what is signed at all.
Result<Inbound> Verifier::decode_shown(const wire::SignedHeader& header, wire::Kind kind,
                                       Work& work) const {
  wire::Envelope envelope;
  envelope.set_kind(kind);
  envelope.set_site(header.site());
  envelope.set_server(header.server());
  envelope.set_body(header.body());
  envelope.set_signature(header.signature());
  const Rule* rule = rule_for(envelope);
  if (rule == nullptr || rule->is_signed != Signed::kNow) {
    return bad_input("evidence of something else");
  }
  return decode({header.site(), header.server()}, envelope, false, work);
}

}  // namespace steward::verify
