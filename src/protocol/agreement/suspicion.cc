#include "protocol/agreement/suspicion.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "protocol/agreement/peer_codec.h"

namespace steward::agreement {
namespace {

// These bits share a byte of a saved core.
constexpr unsigned kSavesSuspicion = 1;
constexpr unsigned kSavesAgreement = 2;

bool may_be_skipped_to(View view, const Options& options, const OrderedLog& log) {
  return view < options.quorums.peers && log.committed() <= options.skips_leaders_until;
}

}  // namespace

void Suspicion::load() {
  if (log_.agreed_view() <= view_.number()) return;
  probe<"restarted server still agrees to leave its view">();
  agreed_[options_.self] = log_.agreed_view();
}

void Suspicion::set_rules(Rules rules) {
  leaves_jointly_ = rules.has(Feature::kJointViewChanges);
  watch_.end_back_offs(rules.has(Feature::kEndingBackOffs));
}

ProgressWatch::Waiting Suspicion::waiting() const {
  using Waiting = ProgressWatch::Waiting;
  if (!incarnations_.voting()) return Waiting::kNothing;
  if (view_.installed()) {
    return expects_work_ || view_.has_batches_in_flight() ? Waiting::kProgress : Waiting::kNothing;
  }
  // Only the newest view change of each peer is held. A peer that timed out earlier is in a higher
  // view by now, and must not stop the timers of those that it left, because neither side has
  // enough peers for the other to follow.
  const bool possible = store_.count_from(view_.number()) >= options_.quorums.quorum();
  return possible ? Waiting::kNewView : Waiting::kNothing;
}

bool Suspicion::is_suspected_by(PeerId peer) const {
  const auto found = suspecting_.find(peer);
  return found != suspecting_.end() && found->second == view_.number();
}

bool Suspicion::is_any_suspecting() const {
  return std::ranges::any_of(suspecting_,
                             [this](const auto& entry) { return entry.second == view_.number(); });
}

View Suspicion::agreed_view() const {
  const auto own = agreed_.find(options_.self);
  return own == agreed_.end() ? 0 : own->second;
}

// A site keeps its agreement in the snapshot of its machine. The promises of a server that may not
// vote are withheld, but it needs its Status to catch up.
bool Suspicion::is_agreement_binding() const {
  return agreed_view() > 0 && options_.quorums.byzantine && !options_.asks_first &&
         incarnations_.voting();
}

// A site drops what it hears while it fetches a state, and sites do not speak unasked.
bool Suspicion::is_news_to(const wire::Status& status) const {
  return leaves_jointly_ && status.has_missed();
}

// Under crash faults one peer suffices. If it may have left alone, it may only be badly connected,
// so this peer lets its own timeout expire first.
bool Suspicion::follows_others() const {
  return options_.quorums.byzantine || leaves_jointly_ ||
         waiting() != ProgressWatch::Waiting::kProgress;
}

void Suspicion::on_status(PeerId peer, const wire::Status& status) {
  const bool is_outdated = believes_peers() && status.committed() < log_.committed();
  if (status.impatient() && !is_outdated) {
    suspecting_[peer] = status.view();
  } else {
    suspecting_.erase(peer);
  }
  if (leaves_jointly_ && status.agreed_view() > view_.number()) {
    agreed_[peer] = std::max<View>(agreed_[peer], status.agreed_view());
  }
}

// A peer that is behind must catch up first, for which the leader is not to blame. That holds only
// while the others keep saying that they are ahead, since nobody catches up with a peer that is
// gone.
Suspicion::Verdict Suspicion::on_progress_timer() {
  if (!watch_.expired() || !incarnations_.voting()) return Verdict::kNothing;
  if (view_.installed() && exchange_.peers_ahead(log_.committed())) {
    exchange_.forget_claims();
    return Verdict::kSendStatus;
  }
  const bool asks = leaves_jointly_ || (options_.asks_first && view_.installed());
  return asks ? suspect(log_.committed()) : Verdict::kLeaveView;
}

// A skip is no expiry, so it does not double the timeout of a host that judges speed.
Suspicion::Verdict Suspicion::on_host_suspects(View view, bool skips) {
  if (!enabled() || !incarnations_.voting() || view != view_.number()) return Verdict::kNothing;
  // The peers may differ on the leaders of the last epoch and on convicts, so none skips one alone.
  const bool is_early = may_be_skipped_to(view + 1, options_, log_);
  if (skips && leaves_jointly_ && (is_early || !view_.installed())) {
    const bool is_awaited = waiting() == ProgressWatch::Waiting::kNewView;
    const bool is_new = !suspects_until_ && (view_.installed() || is_awaited);
    return is_new ? suspect(log_.committed() + (is_early ? 0 : 1)) : Verdict::kNothing;
  }
  return view_.installed() ? suspect_slow_leader() : Verdict::kNothing;
}

Suspicion::Verdict Suspicion::suspect_slow_leader() {
  return options_.asks_first ? suspect(log_.committed() + kSuspicionLasts) : Verdict::kLeaveView;
}

Suspicion::Verdict Suspicion::suspect(Sequence until) {
  if (suspects_until_) watch_.reported_in_vain();
  suspects_until_ = std::max(until, suspects_until_.value_or(0));
  return Verdict::kSendStatus;
}

void Suspicion::forget_past_views() {
  withdraw();
  watch_.restart_counts();
  std::erase_if(agreed_, [this](const auto& entry) { return entry.second <= view_.number(); });
}

// A slow leader may have made progress since the timeouts that caused the agreement.
void Suspicion::on_view_left() {
  if (agreed_view() > 0) watch_.count_as_expired();
  // A suspicion that outlasts progress does not show that the timeout is too short.
  const bool has_other_reason = leaves_jointly_ && suspects_until_ > log_.committed();
  forget_past_views();
  const bool may_be_skip = may_be_skipped_to(view_.number(), options_, log_);
  if (!may_be_skip && !has_other_reason) watch_.changing();
}

void Suspicion::on_view_installed() {
  forget_past_views();
  leader_is_slow_ = false;
  watch_.installed();
}

Suspicion::Verdict Suspicion::judge_lateness() {
  const bool slow = std::exchange(leader_is_slow_, false) && view_.installed();
  return slow ? suspect_slow_leader() : Verdict::kNothing;
}

Suspicion::Verdict Suspicion::judge_abstention() {
  const Sequence last = log_.abstains_through(view_.number());
  if (last <= log_.committed() || suspects_until_ || !view_.installed() || !incarnations_.voting())
    return Verdict::kNothing;
  probe<"restarted server abstains">();
  if (view_.is_leader()) agreed_.try_emplace(options_.self, view_.number() + 1);
  return suspect(last - 1);
}

Suspicion::Verdict Suspicion::review() {
  const bool is_refuted =
      suspects_until_ && view_.installed() && log_.committed() > *suspects_until_;
  if (is_refuted) withdraw();
  // A server that has crashed cannot withdraw its suspicion.
  if (believes_peers() && view_.installed() && log_.committed() > watch_.executed()) {
    suspecting_.clear();
  }
  const bool is_calm = !suspects_until_ && suspecting_.empty() && agreed_.empty();
  const Verdict verdict =
      is_calm || !incarnations_.voting() ? Verdict::kNothing : review_agreement();
  return verdict == Verdict::kNothing && is_refuted ? Verdict::kSendStatus : verdict;
}

// Agreement is never withdrawn, so whatever lets one correct peer leave lets all others agree.
Suspicion::Verdict Suspicion::review_agreement() {
  const Complaints said = complaints();
  // A leader can end its view anyway, by proposing nothing. One that abstains says so instead.
  const bool resigns =
      options_.may_reserve && view_.installed() && agreed_.contains(view_.leader());
  const View wanted = std::max(said.to_agree_on(), resigns ? view_.number() + 1 : 0);
  const View followed = said.backed_by_correct_peer(Complaints::kHasLeft);
  const bool agrees =
      leaves_jointly_ && wanted > std::max({view_.number(), agreed_view(), followed});
  if (agrees) {
    probe<"peer agrees to leave its view">();
    agreed_[options_.self] = wanted;
  }
  if (decided_view() > view_.number()) return Verdict::kLeaveView;
  return agrees ? Verdict::kSendStatus : Verdict::kNothing;
}

// Returns the view that this peer is to change to, or one that is not above its own.
View Suspicion::decided_view() const {
  const Quorums& quorums = options_.quorums;
  // Under Paxos, a site may also be alone in holding a quorum of view changes.
  const bool believes =
      believes_peers() || (leaves_jointly_ && !quorums.byzantine && !view_.installed());
  if (believes && is_any_suspecting() && waiting() != ProgressWatch::Waiting::kProgress) {
    return view_.number() + 1;
  }
  if (leaves_jointly_) return quorums.byzantine ? complaints().to_leave_for() : agreed_view();
  const bool is_shared =
      suspects_until_ && view_.installed() && complaints().to_agree_on() > view_.number();
  return is_shared ? view_.number() + 1 : 0;
}

View Suspicion::next_view() const { return std::max(view_.number() + 1, decided_view()); }

Complaints Suspicion::complaints() const {
  Complaints said(options_.quorums);
  for (const auto& [peer, held] : store_.view_changes()) {
    said.add(peer, Complaints::kHasLeft, held->body.view());
  }
  for (const auto& [peer, view] : agreed_) said.add(peer, Complaints::kAgrees, view);
  for (const auto& [peer, view] : suspecting_) {
    said.add(peer, Complaints::kComplains, std::max(view, view + 1));  // The sum may wrap around.
  }
  if (suspects_until_) said.add(options_.self, Complaints::kComplains, view_.number() + 1);
  return said;
}

void Suspicion::rearm(Actions& actions) {
  const bool proposal_is_due = incarnations_.voting() && view_.installed() && expects_work_ &&
                               !view_.is_leader() && !view_.has_batches_in_flight();
  watch_.rearm(waiting(), view_.number(), log_.committed(), proposal_is_due, actions);
  if (view_.installed()) watch_.watch_for_calm(actions);
}

void Suspicion::encode(Bytes& out) const {
  watch_.encode(out);
  append_u8(out, static_cast<std::uint8_t>((suspects_until_ ? kSavesSuspicion : 0) |
                                           (agreed_.empty() ? 0 : kSavesAgreement)));
  append_u64(out, suspects_until_.value_or(0));
  encode_by_peer(suspecting_, out);
  if (!agreed_.empty()) encode_by_peer(agreed_, out);
}

void Suspicion::decode(Reader& in) {
  watch_.decode(in);
  leader_is_slow_ = false;
  const unsigned saved = in.u8();
  const Sequence until = in.u64();
  suspects_until_ = (saved & kSavesSuspicion) != 0 ? std::optional(until) : std::nullopt;
  decode_by_peer(in, suspecting_);
  agreed_.clear();
  if ((saved & kSavesAgreement) != 0) decode_by_peer(in, agreed_);
}

}  // namespace steward::agreement
