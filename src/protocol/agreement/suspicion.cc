#include "protocol/agreement/suspicion.h"

#include <algorithm>
#include <set>
#include <utility>

#include "protocol/agreement/peer_codec.h"

namespace steward::agreement {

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

void Suspicion::on_status(PeerId peer, const wire::Status& status) {
  if (status.impatient()) {
    suspecting_[peer] = status.view();
  } else {
    suspecting_.erase(peer);
  }
}

// A peer that is behind must catch up first, for which the leader is not to blame. That holds only
// while the others keep saying that they are ahead, since nobody catches up with a peer that is
// gone.
Suspicion::Verdict Suspicion::on_progress_timer() {
  if (!watch_.expired() || !incarnations_.voting()) return Verdict::kNothing;
  if (!view_.installed()) return Verdict::kLeaveView;
  if (!exchange_.peers_ahead(log_.committed())) return suspect(log_.committed());
  exchange_.forget_claims();
  return Verdict::kSendStatus;
}

// A skip is no expiry, so it does not double the timeout of a host that judges speed.
Suspicion::Verdict Suspicion::on_host_suspects(View view, bool skips) {
  if (!enabled() || !incarnations_.voting() || view != view_.number()) return Verdict::kNothing;
  if (view_.installed()) return suspect(log_.committed() + kSuspicionLasts);
  const bool is_awaited = waiting() == ProgressWatch::Waiting::kNewView;
  return skips && is_awaited ? Verdict::kLeaveView : Verdict::kNothing;
}

// Each report that was in vain doubles the timeout, so that the next one comes later.
Suspicion::Verdict Suspicion::suspect(Sequence until) {
  if (!options_.asks_first) return Verdict::kLeaveView;
  if (suspects_until_) watch_.changing();
  suspects_until_ = std::max(until, suspects_until_.value_or(0));
  return Verdict::kSendStatus;
}

void Suspicion::on_view_left() {
  withdraw();
  const bool may_be_skip =
      view_.number() < options_.quorums.peers && log_.committed() <= options_.skips_leaders_until;
  if (!may_be_skip) watch_.changing();
}

void Suspicion::on_view_installed() {
  withdraw();
  leader_is_slow_ = false;
  watch_.installed();
}

Suspicion::Verdict Suspicion::judge_lateness() {
  const bool slow = std::exchange(leader_is_slow_, false) && view_.installed();
  return slow ? suspect(log_.committed() + kSuspicionLasts) : Verdict::kNothing;
}

Suspicion::Verdict Suspicion::review() {
  if (!suspects_until_ || !view_.installed()) return Verdict::kNothing;
  if (log_.committed() > *suspects_until_) {
    withdraw();
    return Verdict::kSendStatus;
  }
  std::set<PeerId> leaving{options_.self};
  for (const auto& [peer, view] : suspecting_) {
    if (view >= view_.number()) leaving.insert(peer);
  }
  for (const auto& [peer, held] : store_.view_changes()) {
    if (held->body.view() > view_.number()) leaving.insert(peer);
  }
  return leaving.size() >= options_.quorums.complainants() ? Verdict::kLeaveView
                                                           : Verdict::kNothing;
}

void Suspicion::rearm(Actions& actions) {
  const bool proposal_is_due = incarnations_.voting() && view_.installed() && expects_work_ &&
                               !view_.is_leader() && !view_.has_batches_in_flight();
  watch_.rearm(waiting(), view_.number(), log_.committed(), proposal_is_due, actions);
}

void Suspicion::encode(Bytes& out) const {
  watch_.encode(out);
  append_u8(out, suspects_until_ ? 1 : 0);
  append_u64(out, suspects_until_.value_or(0));
  encode_by_peer(suspecting_, out);
}

void Suspicion::decode(Reader& in) {
  watch_.decode(in);
  leader_is_slow_ = false;
  const bool has_suspicion = in.u8() == 1;
  const Sequence until = in.u64();
  suspects_until_ = has_suspicion ? std::optional(until) : std::nullopt;
  decode_by_peer(in, suspecting_);
}

}  // namespace steward::agreement
