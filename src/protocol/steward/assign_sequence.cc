#include "protocol/steward/assign_sequence.h"

#include <algorithm>

#include "common/probe.h"
#include "protocol/steward/rounds.h"

namespace steward::hierarchy {
namespace {

template <class Vote>
void fill(Sequence n, const ViewPair& view, const Bytes& digest, Vote& vote) {
  set_view(view, vote);
  vote.set_sequence(n);
  vote.set_digest(digest);
}

}  // namespace

void AssignSequence::follow_views() {
  if (view_ != context_.views.now) rounds_.clear();
  view_ = context_.views.now;
  rounds_.erase(rounds_.begin(), rounds_.upper_bound({context_.history.aru(), true}));
}

// --- the representative

bool AssignSequence::proposed(Sequence n) const {
  if (context_.history.ordered(n)) return true;
  const History::Slot* slot = context_.history.find(n);
  if (slot == nullptr || !slot->proposal) return false;
  return slot->proposal->body.proposal().global_view() == context_.views.now.global;
}

// Given out by this server, as a representative, or prepared by it: in these views, for good.
bool AssignSequence::voted(Sequence n) const {
  const History::Slot* slot = context_.history.find(n);
  return slot != nullptr && slot->vote && slot->vote->view == context_.views.now;
}

// How far sequences may be given out: W_g beyond what is ordered, W_l beyond what is proposed.
Sequence AssignSequence::limit() const {
  if (context_.is_opening()) return 1;
  const Sequence aru = context_.history.aru();
  const Sequence most = aru + context_.options.global_window;
  Sequence proposal_aru = aru;
  while (proposal_aru < most && proposed(proposal_aru + 1)) ++proposal_aru;
  return std::min(most, proposal_aru + context_.options.local_window);
}

// The lowest sequence that nothing was given in these views; nullopt when the windows are full, or
// when it is for something that is bound.
std::optional<Sequence> AssignSequence::next_free() const {
  const Sequence last = limit();
  Sequence n = context_.highest_bound() + 1;
  while (n <= last && voted(n)) ++n;
  return n <= last ? std::optional(n) : std::nullopt;
}

std::size_t AssignSequence::room() const {
  if (!context_.leads() || !context_.is_representative() || !context_.may_prepare()) return 0;
  const auto first = next_free();
  if (!first || context_.abstains_from(*first)) return 0;
  const Sequence last = limit();
  Sequence end = *first;
  while (end <= last && !voted(end)) ++end;
  return end - *first;
}

bool AssignSequence::busy() const {
  if (!context_.leads() || !context_.is_representative()) return false;
  const auto& slots = context_.history.slots();
  return std::any_of(
      slots.upper_bound(context_.history.aru()), slots.end(),
      [this](const auto& entry) { return voted(entry.first) && !proposed(entry.first); });
}

void AssignSequence::propose(const std::vector<wire::BatchPtr>& batches) {
  follow_views();
  const auto first = batches.size() <= room() ? next_free() : std::nullopt;
  if (!first) return context_.reject(counters::kCannotPropose);
  for (std::size_t done = 0; done < batches.size();) {
    const auto rest = std::span(batches).subspan(done);
    const std::size_t count = context_.options.aggregates ? fitting_round(rest) : 1;
    pre_prepare(*first + done, rest.first(count));
    done += count;
  }
}

void AssignSequence::vote(Sequence n, const wire::BatchPtr& batch) {
  STEWARD_CHECK(!context_.abstains_from(n));
  const bool is_reserved = context_.reservation.covers(reservation_key(view_), n);
  if (is_reserved) probe<"server of Steward votes without a sync">();
  const Sync sync = is_reserved ? Sync::kLater : Sync::kNow;
  context_.history.keep_batch(n, batch, context_.out->appends, sync);
  context_.history.vote(n, {view_, batch->digest}, context_.out->appends, sync);
}

void AssignSequence::pre_prepare(Sequence first, std::span<const wire::BatchPtr> batches) {
  for (std::size_t i = 0; i < batches.size(); ++i) vote(first + i, batches[i]);
  proto::ServerMessage message;
  proto::PrePrepare& said = *message.mutable_pre_prepare();
  set_view(view_, said);
  said.set_sequence(first);
  wire::BatchPtr attachment = encode_round(batches, said);
  context_.vote_in_site(std::move(message), std::move(attachment));
}

void AssignSequence::pre_prepare_again(Sequence n) {
  if (!voted(n) || !context_.is_representative()) return;
  const wire::BatchPtr batch = context_.history.batch(n, context_.history.find(n)->vote->digest);
  if (batch) pre_prepare(n, {&batch, 1});
}

// What is bound is proposed again in these views; a sequence below it that is not gets an empty
// batch. All up to the highest bound one, or as far as the windows go.
void AssignSequence::advance() {
  follow_views();
  if (!context_.leads() || !context_.is_representative() || !context_.may_prepare()) return;
  // In a later global view, other sites wait for the opening batch before they report.
  const bool must_open = context_.is_opening() && view_.global > 0;
  const Sequence last = must_open ? 1 : std::min(limit(), context_.highest_bound());
  for (Sequence n = context_.history.aru() + 1; n <= last; ++n) {
    if (proposed(n) || voted(n) || context_.abstains_from(n)) continue;
    const auto digest = context_.bound(n);
    const wire::BatchPtr batch = digest ? context_.history.batch(n, *digest) : wire::make_batch({});
    if (batch) pre_prepare(n, {&batch, 1});  // else it is being fetched
  }
}

// --- everybody

bool AssignSequence::admissible(Sequence n, const crypto::Digest& digest) const {
  const auto reject = [&](const metrics::Counter& reason) {
    context_.reject(reason);
    return false;
  };
  if (context_.history.ordered(n)) return reject(counters::kPrePrepareOrdered);
  if (n > context_.window_end()) return reject(counters::kPrePrepareBeyondWindow);
  if (context_.is_opening() && (n > 1 || digest != wire::make_batch({})->digest)) {
    return reject(counters::kPrePrepareNotBound);
  }
  const auto bound = context_.bound(n);
  if (bound && *bound != digest) return reject(counters::kPrePrepareNotBound);
  if (voted(n) && context_.history.find(n)->vote->digest != digest) {
    return reject(counters::kPrePrepareConflict);
  }
  if (context_.abstains_from(n)) return reject(counters::kPrePrepareAbstained);
  return true;
}

bool AssignSequence::admissible(const Message& pre_prepare) const {
  const std::vector<wire::BatchPtr>& batches = pre_prepare.round;
  if (batches.size() > 1 && !context_.options.aggregates) {
    context_.reject(counters::kPrePrepareAggregated);
    return false;
  }
  const Sequence first = pre_prepare.body.pre_prepare().sequence();
  for (std::size_t i = 0; i < batches.size(); ++i) {
    if (admissible(first + i, batches[i]->digest)) continue;
    if (i > 0) probe<"aggregated round refused for a later number">();
    return false;
  }
  return true;
}

void AssignSequence::on_pre_prepare(const Message& message) {
  follow_views();
  const proto::PrePrepare& said = message.body.pre_prepare();
  const bool due = context_.leads() && context_.may_prepare() &&
                   context_.from_representative(message.from.server, view_of(said));
  if (!due) return context_.reject(counters::kPrePrepareOtherView);
  if (!admissible(message)) return;
  if (proposed(said.sequence())) return_proposal(said.sequence());
  Round& round = rounds_[{last_of(said), said.following() > 0}];
  if (!round.pre_prepare) {
    round.pre_prepare = said;
    round.header = message.header;
    round.digests = digests_of(message.round);
  }
  if (context_.options.self.server != context_.representative()) {
    for (std::size_t i = 0; i < message.round.size(); ++i) {
      if (!voted(said.sequence() + i)) vote(said.sequence() + i, message.round[i]);
    }
    proto::ServerMessage prepare;
    fill(said.sequence(), view_, said.digest(), *prepare.mutable_prepare());
    prepare.mutable_prepare()->set_following(said.following());
    context_.vote_in_site(std::move(prepare));
  }
  certify(round);
}

// A power cut can take the Proposal from the representative alone. Its peers do not sign that
// again.
void AssignSequence::return_proposal(Sequence n) {
  if (context_.is_representative()) return;
  probe<"follower returns a Proposal to its representative">();
  const ServerId representative{context_.options.self.site, context_.representative()};
  context_.send_word({representative}, context_.history.find(n)->proposal);
}

void AssignSequence::on_prepare(const Message& message) {
  follow_views();
  const proto::Prepare& said = message.body.prepare();
  const bool due = context_.leads() && context_.may_prepare() && view_of(said) == view_ &&
                   message.from.server != context_.representative();
  if (!due) return context_.reject(counters::kPrepareOtherView);
  const Sequence last = last_of(said);
  if (context_.history.ordered(last) || last > context_.window_end()) {
    return context_.reject(counters::kPrepareOutsideWindow);
  }
  Round& round = rounds_[{last, said.following() > 0}];
  round.prepares.try_emplace(message.from.server, said, message.header);
  certify(round);
}

void AssignSequence::certify(const Round& round) {
  const std::size_t quorum = context_.site().quorum();
  if (!round.pre_prepare || round.prepares.size() + 1 < quorum) return;
  const Sequence first = round.pre_prepare->sequence();
  std::vector<Bytes> votes{round.header};
  for (const auto& [server, prepare] : round.prepares) {
    const auto& [said, header] = prepare;
    const bool agrees = said.sequence() == first && said.digest() == round.pre_prepare->digest();
    if (agrees && votes.size() < quorum) votes.push_back(header);
  }
  if (votes.size() < quorum) return;
  std::optional<crypto::MerkleTree> tree;
  for (std::size_t i = 0; i < round.digests.size(); ++i) {
    const Sequence n = first + i;
    const crypto::Digest& digest = round.digests[i];
    if (context_.history.ordered(n) || !context_.history.batch(n, digest)) continue;
    const std::optional<Evidence>& prepared = context_.history.find(n)->prepared;
    if (prepared && prepared->view == view_) continue;
    Evidence certificate{proto::EVIDENCE_PREPARED, view_, digest, votes};
    if (round.digests.size() > 1) {
      if (!tree) tree = round_tree(round.digests);
      certificate.proofs.push_back(encode_round_path(*tree, i));
    }
    context_.history.prepare(n, std::move(certificate), context_.out->appends);
    context_.reservation.extend(reservation_key(view_), n + context_.options.local_window,
                                context_.out->appends);
    if (!context_.constrained()) probe<"opening batch prepared during a view change">();
    sign_proposal(n, digest);
  }
  if (tree) probe<"aggregated round prepared">();
}

void AssignSequence::sign_proposal(Sequence n, const crypto::Digest& digest) {
  proto::SiteMessage message;
  fill(n, view_, digest.str(), *message.mutable_proposal());
  context_.sign(n, std::move(message), context_.history.batch(n, digest),
                context_.is_representative());
}

void AssignSequence::resume() {
  follow_views();
  if (!context_.leads() || !context_.may_prepare()) return;
  for (const auto& [n, slot] : context_.history.slots()) {
    if (proposed(n)) continue;
    if (slot.prepared && slot.prepared->view == view_) sign_proposal(n, slot.prepared->digest);
    pre_prepare_again(n);
  }
}

// The last number of the aggregated round that covers `n`, and otherwise `n`.
Sequence AssignSequence::end_of_round(Sequence n) const {
  for (auto at = rounds_.lower_bound({n, true}); at != rounds_.end(); ++at) {
    const std::optional<proto::PrePrepare>& said = at->second.pre_prepare;
    if (said && said->sequence() <= n) return at->first.first;
  }
  return n;
}

// The oldest round only: what stands behind it waits for it anyway.
void AssignSequence::retransmit() {
  follow_views();
  if (!context_.leads() || !context_.may_prepare()) return;
  const Sequence n = context_.history.aru() + 1;
  const History::Slot* slot = context_.history.find(n);
  if (slot == nullptr || proposed(n)) return;
  if (slot->prepared && slot->prepared->view == view_) sign_proposal(n, slot->prepared->digest);
  const Sequence last = context_.is_representative() ? end_of_round(n) : n;
  if (last > n) probe<"aggregated round repeated number by number">();
  for (Sequence each = n; each <= last; ++each) {
    if (!proposed(each)) pre_prepare_again(each);
  }
}

}  // namespace steward::hierarchy
