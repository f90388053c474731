#include "protocol/agreement/retransmission.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/probe.h"
#include "protocol/agreement/ballot.h"
#include "protocol/agreement/counters.h"
#include "protocol/agreement/slot.h"
#include "wire/limits.h"

namespace steward::agreement {
namespace {

// These bound the answer to one Status. Among sites it holds more batches, because it takes long to
// arrive, and a site that the leader ignores depends on answers alone.
constexpr std::size_t kBatchesPerAnswer = 8;
constexpr std::size_t kBatchesAmongSites = 32;
constexpr std::size_t kBytesPerAnswer = 1 << 20;

wire::AgreementMessage committed_body(Sequence n, const Chosen& chosen) {
  wire::AgreementMessage body;
  fill_ballot(*body.mutable_committed(), {chosen.view, n, chosen.batch->digest});
  for (const Bytes& proof : chosen.proofs) body.mutable_committed()->add_proofs(proof);
  return body;
}

// `n` lies within the window of the Status.
bool lacks_proposal(const wire::Status& status, Sequence n) {
  return (status.proposed() >> (n - status.committed() - 1) & 1) == 0;
}

void show_checkpoint(PeerId peer, const wire::StableCheckpoint& certificate, Actions& actions) {
  wire::AgreementMessage body;
  *body.mutable_stable_checkpoint() = certificate;
  actions.sends.push_back({peer, std::move(body), nullptr, false});
}

}  // namespace

void Retransmission::on_status(const Message& message, Actions& actions) {
  const PeerId peer = message.from;
  if (peer == options_.self) return;
  const wire::Status& status = message.body.status();
  exchange_.heard(peer, status.committed());
  suspicion_.on_status(peer, status);
  if (!exchange_.may_answer(peer)) return rejections_.increment(counters::kExcessStatus);
  const bool may_repeat =
      options_.offers_first ? takes_new_offer(peer, status) : !status.is_timed();
  const Sequence unsent = message.answerable ? answer(message, may_repeat, actions) : 0;
  const bool withholds_view_change = view_changer_.on_status(message, actions, may_repeat);
  // Two peers that both make progress would otherwise offer each other batches for ever.
  const bool may_offer = may_repeat || (status.offer() == 0 && status.taken_offer() == 0);
  const bool has_more = (unsent > 0 || withholds_view_change) && may_offer;
  // An offer arrives behind whatever was on its way, and this peer may have had that by now.
  const Sequence shown = status.offer() > 0 ? status.offered_sequence() : status.committed();
  const bool lacks_batch =
      shown > log_.committed() && (!repeats_by_name_ || has_room_for_next(peer));
  const bool lacks =
      lacks_batch || view_changer_.is_behind(peer, status) || misses_proposal(peer, status);
  // If this peer has more to give or to get, its own Status brings the other's next one at once.
  if (!has_more && !lacks && !suspicion_.is_news_to(status)) return;
  status_.send(peer, actions);
  if (!options_.offers_first) return;
  wire::Status& own = *actions.sends.back().body.mutable_status();
  if (lacks) own.set_taken_offer(status.offer());
  if (!has_more) return;
  own.set_offer(++offers_);
  own.set_offered_sequence(unsent);
}

// A peer whose window is full would drop the batches, so it asks when that has moved.
bool Retransmission::has_room_for_next(PeerId peer) {
  return log_.committed() < log_.high() || status_.admit_to_window(log_.committed() + 1, peer);
}

bool Retransmission::takes_new_offer(PeerId peer, const wire::Status& status) {
  if (status.taken_offer() <= spent_offers_[peer]) return false;
  probe<"peer takes an offer of batches">();
  spent_offers_[peer] = offers_;
  return true;
}

Sequence Retransmission::answer(const Message& message, bool may_repeat, Actions& actions) const {
  const PeerId peer = message.from;
  const wire::Status& status = message.body.status();
  const auto* former = log_.former_certificate(status.stable(), status.committed());
  if (former != nullptr) show_checkpoint(peer, *former, actions);
  const Sequence unsent = resend_slots(message, may_repeat, actions);
  if (status.stable() < log_.stable()) show_checkpoint(peer, log_.stable_certificate(), actions);
  if (incarnations_.voting()) checkpoints_.resend_votes(status.stable(), peer, actions);
  return unsent;
}

Sequence Retransmission::resend_slots(const Message& message, bool may_repeat,
                                      Actions& actions) const {
  const PeerId peer = message.from;
  const wire::Status& status = message.body.status();
  const std::size_t most = options_.reliable ? kBatchesAmongSites : kBatchesPerAnswer;
  std::size_t batches = 0;
  std::size_t bytes = 0;
  const auto& slots = log_.slots();
  Sequence unsent = 0;
  const auto offer = [&unsent](Sequence n) { unsent = unsent == 0 ? n : unsent; };
  for (auto entry = slots.upper_bound(status.committed()); entry != slots.end(); ++entry) {
    const auto& [n, slot] = *entry;
    if (n - status.committed() > limits::kStatusWindow) break;
    if (!slot.chosen) {
      if (resend_open_slot(message, n, may_repeat, actions)) offer(n);
      continue;
    }
    if (!is_of_use(message, n)) continue;
    if (!may_repeat) {
      offer(n);
      continue;
    }
    bytes += slot.chosen->batch->encoded.size();
    if (batches == most || (batches > 0 && bytes > kBytesPerAnswer)) return n;
    ++batches;
    actions.sends.push_back({peer, committed_body(n, *slot.chosen), slot.chosen->batch, false});
  }
  return unsent;
}

// This returns true if it has left out a proposal that is to be offered.
bool Retransmission::resend_open_slot(const Message& message, Sequence n, bool may_repeat,
                                      Actions& actions) const {
  if (n <= log_.committed() || !incarnations_.voting()) return false;
  const Slot& slot = log_.slots().at(n);
  const bool with_proposal = lacks_proposal(message.body.status(), n);
  normal_case_.resend_votes(n, slot, with_proposal && may_repeat, message.from, actions);
  const bool has_proposal = view_.is_leader() && view_.is_filled(slot);
  return with_proposal && has_proposal && !may_repeat && !has_gap(message);
}

// The peer needs a snapshot, and batches that it cannot execute would only delay that.
bool Retransmission::has_gap(const Message& message) const {
  const Sequence theirs = message.body.status().committed();
  return (message.stops_at_gap || repeats_by_name_) && theirs < log_.committed() &&
         !log_.slots().contains(theirs + 1);
}

// Peers with the same hole must not give each other the batches behind it without end.
bool Retransmission::is_of_use(const Message& message, Sequence n) const {
  if (has_gap(message)) return false;
  const wire::Status& status = message.body.status();
  const bool is_behind_hole = n > std::max(log_.committed(), status.committed() + 1);
  if (!is_behind_hole || !repeats_by_name_) return true;
  return lacks_proposal(status, n) &&
         n <= status.stable() + 2 * Sequence{options_.checkpoint_interval};
}

// This returns true if the leader site reports a proposal that never came. The leader may be alone
// in knowing of that work, and repeats it only to a peer that says what it has.
bool Retransmission::misses_proposal(PeerId peer, const wire::Status& status) const {
  const bool same_view = view_.installed() && !status.changing() && status.view() == view_.number();
  if (!options_.reliable || peer != view_.leader() || !same_view) return false;
  for (Sequence bit = 0; bit < limits::kStatusWindow; ++bit) {
    const Sequence n = status.committed() + 1 + bit;
    const bool proposed = (status.proposed() >> bit & 1) != 0;
    if (proposed && n > log_.committed() && log_.in_window(n) && !view_.is_filled(n)) return true;
  }
  return false;
}

void Retransmission::on_committed(const Message& message, Actions& actions) {
  const wire::Committed& committed = message.body.committed();
  const auto ballot = ballot_of(committed, rejections_);
  if (!ballot) return;
  const auto& [view, n, digest] = *ballot;
  if (!message.batch || message.batch->digest != digest)
    return rejections_.increment(counters::kMalformed);
  if (!status_.admit_to_window(n, message.from)) return;
  const Slot* slot = log_.find(n);
  if (n <= log_.committed() || (slot && slot->chosen))
    return rejections_.increment(counters::kStale);
  // Two certificates need more Byzantine peers than are tolerated. A log with the records of both
  // could not be opened again.
  if (slot && slot->prepared && slot->prepared->view == view && slot->prepared->digest != digest) {
    return rejections_.increment(counters::kTwoCertificates);
  }
  const bool passed_over = slot && slot->proposal && slot->proposal->batch->digest != digest;
  if (passed_over) actions.released.push_back(slot->proposal->batch);
  const auto& proofs = committed.proofs();
  log_.choose(n, Chosen{view, message.batch, {proofs.begin(), proofs.end()}}, actions);
}

void Retransmission::relay(const RelayCommit& commit, Actions& actions) const {
  const Sequence n = commit.sequence;
  const auto slot = log_.slots().find(n);
  if (view_.is_leader() || slot == log_.slots().end() || !slot->second.chosen) return;
  const Chosen& chosen = *slot->second.chosen;
  PeerId peer = options_.self;
  for (std::uint32_t left = options_.quorums.faults; left > 0;) {
    peer = (peer + options_.quorums.peers - 1) % options_.quorums.peers;
    if (peer == view_.leader()) continue;
    --left;
    const bool has_asked = std::ranges::count(commit.askers, peer) > 0;
    if (!has_asked && !suspicion_.is_suspected_by(peer)) continue;
    if (!has_asked) probe<"batch relayed to a site that suspects the leader site">();
    actions.sends.push_back({peer, committed_body(n, chosen), chosen.batch, false});
  }
}

void Retransmission::resend_promises(Actions& actions) const {
  normal_case_.resend_all_votes(actions);
  checkpoints_.resend_votes(log_.stable(), std::nullopt, actions);
  view_changer_.resend(actions);
}

}  // namespace steward::agreement
