#include "protocol/agreement/normal_case.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "common/check.h"
#include "protocol/agreement/counters.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {

Sequence NormalCase::next_sequence() const {
  Sequence next = log_.committed() + 1;
  while (view_.is_filled(next)) ++next;
  return next;
}

bool NormalCase::can_propose() const {
  if (!leads()) return false;
  const Sequence next = next_sequence();
  return next > view_.plan().last && next <= log_.committed() + options_.window &&
         next <= log_.high() && !abstains(next);
}

void NormalCase::propose(wire::BatchPtr batch, Actions& actions) {
  STEWARD_CHECK(can_propose());
  propose_at(next_sequence(), std::move(batch), actions);
}

void NormalCase::propose_bound(Actions& actions) {
  const Plan& plan = view_.plan();
  if (!leads() || log_.committed() >= plan.last) return;
  for (auto entry = plan.bound.upper_bound(log_.committed()); entry != plan.bound.end(); ++entry) {
    const auto& [n, digest] = *entry;
    if (!log_.in_window(n) || view_.is_filled(n) || abstains(n)) continue;
    if (wire::BatchPtr batch = batches_.find(n, digest)) {
      propose_at(n, std::move(batch), actions);
    } else {
      batches_.request(n, digest, std::nullopt, actions);
    }
  }
}

void NormalCase::propose_at(Sequence n, wire::BatchPtr batch, Actions& actions) {
  const Ballot ballot{view_.number(), n, batch->digest};
  log_.propose(n, Proposal{ballot.view, batch, {}, false}, actions);
  actions.sends.push_back({std::nullopt, proposal_body(ballot), std::move(batch), true});
}

bool NormalCase::admit(const Ballot& ballot, PeerId from, Actions& actions) {
  if (ballot.view != view_.number() || !view_.installed()) {
    status_.ask_about_view(from, ballot.view, actions);
    rejections_.increment(counters::kOtherView);
    return false;
  }
  if (!status_.admit_to_window(ballot.sequence, from)) return false;
  const Slot* slot = log_.find(ballot.sequence);
  const bool is_decided = ballot.sequence <= log_.committed() || (slot && slot->chosen);
  if (is_decided) rejections_.increment(counters::kStale);
  return !is_decided;
}

void NormalCase::on_proposal(const Ballot& ballot, const Message& message, Actions& actions) {
  // The sender may have another role in its own view. Among three peers, both others may.
  if (message.pursues_view) status_.ask_about_view(message.from, ballot.view, actions);
  if (message.from != view_.leader()) return rejections_.increment(counters::kNotLeader);
  if (!message.batch || message.batch->digest != ballot.digest) {
    return rejections_.increment(counters::kMalformed);
  }
  if (!admit(ballot, message.from, actions)) return;
  const Sequence n = ballot.sequence;
  if (!incarnations_.voting()) return rejections_.increment(counters::kNotVoting);
  if (!view_.plan().allows(n, ballot.digest)) return rejections_.increment(counters::kNotBound);
  Slot* slot = log_.find(n);
  if (slot && slot->proposal && slot->proposal->view == view_.number()) {
    Proposal& held = *slot->proposal;
    if (held.batch->digest != ballot.digest) return rejections_.increment(counters::kContradiction);
    if (held.delivered) return;
    held.header = message.header;
    held.delivered = true;
  } else {
    // This peer does not vouch for a proposal that bears its name but is not in its records.
    if (message.from == options_.self) return rejections_.increment(counters::kForeignProposal);
    if (abstains(n)) return rejections_.increment(counters::kAbstaining);
    log_.propose(n, Proposal{view_.number(), message.batch, message.header, true}, actions);
    send_all(accept_body(ballot), actions);
    slot = &log_.at(n);
    suspicion_.on_proposal();
  }
  if (has_quorum(*slot)) on_quorum(n, *slot, actions);
}

void NormalCase::on_accept(const Ballot& ballot, const Message& message, Actions& actions) {
  if (message.pursues_view) status_.ask_about_view(message.from, ballot.view, actions);
  if (message.from == view_.leader()) return rejections_.increment(counters::kLeaderVote);
  if (!admit(ballot, message.from, actions)) return;
  Slot& slot = log_.at(ballot.sequence);
  if (!add_vote(slot.accepts, ballot, message, rejections_) || !incarnations_.voting()) return;
  if (has_quorum(slot)) return on_quorum(ballot.sequence, slot, actions);
  if (slot.accepts.size() >= options_.quorums.one_correct()) {
    ask_if_passed_by(ballot.sequence, message.from, actions);
  }
}

// The others go on without this peer if it does not hear the leader. A voter knows what they
// commit.
void NormalCase::ask_if_passed_by(Sequence n, PeerId voter, Actions& actions) {
  if (voter == options_.self || view_.is_filled(log_.committed() + 1)) return;
  if (exchange_.passed_by(n, log_.committed())) status_.send(voter, actions);
}

bool NormalCase::has_open_slots() const {
  const auto& slots = log_.slots();
  return std::any_of(slots.upper_bound(log_.committed()), slots.end(), [this](const auto& entry) {
    const Slot& slot = entry.second;
    const std::size_t votes = std::max(slot.accepts.size(), slot.commits.size());
    return view_.is_filled(slot) || votes >= options_.quorums.one_correct();
  });
}

void NormalCase::resend_votes(Sequence n, const Slot& slot, bool with_proposal,
                              std::optional<PeerId> to, Actions& actions) const {
  if (!slot.proposal || slot.proposal->view != view_.number()) return;
  const Ballot ballot{view_.number(), n, slot.proposal->batch->digest};
  if (!view_.is_leader()) {
    actions.sends.push_back({to, accept_body(ballot), nullptr, true});
  } else if (with_proposal) {
    actions.sends.push_back({to, proposal_body(ballot), slot.proposal->batch, true});
  }
  resend_later_votes(n, slot, to, actions);
}

void NormalCase::resend_all_votes(Actions& actions) const {
  for (const auto& [n, slot] : log_.slots()) {
    if (n > log_.committed() && !slot.chosen) resend_votes(n, slot, true, std::nullopt, actions);
  }
}

void NormalCase::resume_voting(Actions& actions) {
  if (!view_.installed()) return;
  for (const auto& [n, slot] : log_.slots()) {
    if (n > log_.committed() && !slot.chosen && has_quorum(slot)) on_quorum(n, slot, actions);
  }
}

}  // namespace steward::agreement
