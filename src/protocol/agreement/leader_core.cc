#include "protocol/agreement/leader_core.h"

#include <utility>
#include <variant>

#include "common/check.h"
#include "common/overloaded.h"
#include "protocol/agreement/counters.h"
#include "protocol/agreement/paxos.h"
#include "protocol/agreement/pbft.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/reader.h"

namespace steward::agreement {

LeaderCore::LeaderCore(const Options& options)
    : options_(options),
      view_changer_(options_, log_, incarnations_, view_, store_, suspicion_, status_, checkpoints_,
                    batches_, rejections_),
      retransmission_(options_, log_, exchange_, incarnations_, view_, suspicion_, status_,
                      checkpoints_, *normal_case_, view_changer_, rejections_) {}

std::unique_ptr<NormalCase> LeaderCore::make_normal_case() {
  if (options_.quorums.byzantine) {
    return std::make_unique<Pbft>(options_, log_, exchange_, incarnations_, view_, suspicion_,
                                  status_, batches_, rejections_);
  }
  return std::make_unique<Paxos>(options_, log_, exchange_, incarnations_, view_, suspicion_,
                                 status_, batches_, rejections_);
}

Status LeaderCore::load(std::span<const Record> records) {
  if (Status status = log_.load(records); !status) return status;
  if (Status status = view_.load(); !status) return status;
  suspicion_.load();
  return {};
}

void LeaderCore::start(Actions& actions) {
  if (!log_.view_record()) log_.record_view(to_record(view_.proof()), actions);
  log_.resume(actions);
  // The others may have gone on while this peer was down.
  if (suspicion_.enabled()) status_.broadcast(actions);
  if (incarnations_.voting()) retransmission_.resend_promises(actions);
  finish_step(actions);
}

void LeaderCore::step(Event event, Actions& actions) {
  const Overloaded handle{
      [&](Received& in) { receive(**in.message, actions); },
      [&](Propose& in) { normal_case_->propose(std::move(in.batch), actions); },
      [&](TimerFired& in) { on_timer(in.timer, actions); },
      [&](CheckpointTaken& in) { checkpoints_.on_taken(in, actions); },
      [&](SnapshotInstalled& in) { checkpoints_.on_snapshot_installed(in.certificate, actions); },
      [&](SnapshotGone& in) { checkpoints_.on_snapshot_gone(in.sequence, actions); },
      [&](WorkExpected& in) { suspicion_.expect_work(in.expected); },
      [&](LinkSkipped& in) { on_link_skipped(in.peer, actions); },
      [&](SuspectLeader& in) {
        view_changer_.carry_out(suspicion_.on_host_suspects(in.view, in.skips), actions);
      },
      [&](RelayCommit& in) { retransmission_.relay(in, actions); },
      [&](StartVoting& /*in*/) { start_voting(actions); },
      [&](MemoryLost& in) { lose_state(in.since); },
      [&](ReserveNumbers& in) { log_.reserve_numbers(in.is_wanted, actions); },
      [&](PeerReborn& in) { view_changer_.record_incarnation(in.peer, in.birth); }};
  std::visit(handle, event);
  finish_step(actions);
}

void LeaderCore::set_rules(Rules rules) {
  rules_ = rules;
  suspicion_.set_rules(rules);
  retransmission_.set_rules(rules);
}

// Each stage may enable the next. A peer leaves its view before it makes a new one, proposes in the
// view that it has just made, and then sets its timers for the state that results.
void LeaderCore::finish_step(Actions& actions) {
  if (suspicion_.enabled()) {
    view_changer_.carry_out(suspicion_.judge_lateness(), actions);
    view_changer_.carry_out(suspicion_.judge_abstention(), actions);
    view_changer_.carry_out(suspicion_.review(), actions);
    view_changer_.follow_others(actions);
    if (suspicion_.is_agreement_binding()) log_.record_agreement(suspicion_.agreed_view(), actions);
    view_changer_.make_new_view(actions);
    normal_case_->propose_bound(actions);
    suspicion_.rearm(actions);
  }
  // Doubled ticks would outlast the timeout of the view that this leader is about to make.
  const bool needs_short_ticks =
      !exchange_.is_stuck(log_.committed()) || view_changer_.awaits_other_view_changes();
  if (rules_.has(Feature::kEndingBackOffs) && needs_short_ticks) exchange_.end_back_off();
  const bool needs_tick =
      status_.has_asked() || view_changer_.needs_tick() || batches_.needs_tick();
  exchange_.rearm(has_unfinished_work() || (options_.reliable && needs_tick), actions);
}

void LeaderCore::receive(const Message& message, Actions& actions) {
  const wire::AgreementMessage& body = message.body;
  if (message.from >= options_.quorums.peers) return rejections_.increment(counters::kNotAPeer);
  if (body.has_status()) return retransmission_.on_status(message, actions);
  if (body.has_committed()) return retransmission_.on_committed(message, actions);
  if (body.has_stable_checkpoint()) return checkpoints_.on_stable_checkpoint(message, actions);
  if (body.has_checkpoint() && options_.quorums.byzantine)
    return checkpoints_.on_vote(message, actions);
  if (!normal_case_->receive(message, actions)) receive_about_views(message, actions);
}

void LeaderCore::receive_about_views(const Message& message, Actions& actions) {
  const wire::AgreementMessage& body = message.body;
  const bool known = body.has_view_change() || body.has_new_view() || body.has_fetch_batch() ||
                     body.has_batch_shown();
  if (!known) return rejections_.increment(counters::kUnexpected);
  if (!suspicion_.enabled()) return rejections_.increment(counters::kFixedView);
  if (body.has_view_change()) return view_changer_.on_view_change(message, actions);
  if (body.has_new_view()) return view_changer_.on_new_view(message, actions);
  if (body.has_fetch_batch()) return batches_.on_fetch_batch(message, actions);
  batches_.on_batch_shown(message);
}

void LeaderCore::on_timer(TimerId timer, Actions& actions) {
  if (timer == ProgressWatch::kLateTimer) return suspicion_.on_late_timer();
  if (timer == ProgressWatch::kCalmTimer) return suspicion_.on_calm_timer();
  if (timer == ProgressWatch::kTimer)
    return view_changer_.carry_out(suspicion_.on_progress_timer(), actions);
  if (timer != StatusExchange::kTimer || !exchange_.has_timer()) return;
  const bool unfinished = has_unfinished_work();
  const StatusExchange::Tick tick = exchange_.tick(unfinished, log_.committed());
  // A peer that does not vote must be shown every batch that is committed.
  if (tick.speak || (unfinished && !incarnations_.voting())) {
    status_.broadcast(actions);
    const bool is_timed = options_.reliable && rules_.has(Feature::kNamedRepeats);
    actions.sends.back().body.mutable_status()->set_is_timed(is_timed);
  }
  if (tick.stuck) checkpoints_.request_snapshot(actions);
  status_.forget_asked();
  view_changer_.tick(actions);
  batches_.tick(actions);
}

// Messages in either direction may be missing, so both peers say where they stand.
void LeaderCore::on_link_skipped(PeerId peer, Actions& actions) {
  if (peer >= options_.quorums.peers || peer == options_.self) return;
  if (rules_.has(Feature::kEndingBackOffs)) exchange_.end_back_off();
  view_changer_.forget_shown(peer);
  batches_.renew_allowance(peer);
  status_.send(peer, actions);
  actions.sends.back().body.mutable_status()->set_has_missed(
      rules_.has(Feature::kJointViewChanges));
}

void LeaderCore::start_voting(Actions& actions) {
  if (incarnations_.voting()) return;
  incarnations_.start_voting();
  const std::uint64_t since = incarnations_.since();
  if (since > 0) view_changer_.record_incarnation(options_.self, {since, 0});
  retransmission_.resend_promises(actions);
  normal_case_->resume_voting(actions);
}

void LeaderCore::lose_state(std::uint64_t since) {
  incarnations_.lose_state(since);
  suspicion_.withdraw();
  view_.return_to_installed();
}

bool LeaderCore::has_unfinished_work() const {
  if (!log_.taken().empty() || exchange_.peers_ahead(log_.committed())) return true;
  const bool is_due = log_.committed() >= log_.stable() + options_.checkpoint_interval;
  if (options_.may_miss_checkpoints && is_due) return true;
  // Sites do not speak unasked, so nothing else brings the tick at which the snapshot is requested.
  if (options_.reliable && checkpoints_.has_snapshot_to_request()) return true;
  // A peer that changes its view alone must wait for the others, and need not hurry them. Sites do
  // not speak unasked, so a site must ask how far the others are.
  if (!view_.installed() && (store_.view_changes().size() > 1 || options_.reliable)) return true;
  if (view_.installed() && view_.plan().last > log_.committed()) return true;
  return normal_case_->has_open_slots();
}

Progress LeaderCore::progress() const {
  return {view_.number(),      !view_.installed(), view_.proof().view,
          view_.leader(),      log_.committed(),   log_.stable(),
          log_.slots().size(), view_.plan().last,  suspicion_.suspects()};
}

// Under Paxos, accepting a proposal is the last vote.
Sequence LeaderCore::highest_prepared() const {
  const auto& slots = log_.slots();
  for (auto slot = slots.rbegin(); slot != slots.rend() && slot->first > log_.committed(); ++slot) {
    const bool is_byzantine = options_.quorums.byzantine;
    if (is_byzantine ? slot->second.prepared.has_value() : slot->second.proposal.has_value()) {
      return slot->first;
    }
  }
  return log_.committed();
}

std::size_t LeaderCore::bytes_since_checkpoint() const {
  const Sequence last = log_.committed();
  const auto& slots = log_.slots();
  std::size_t bytes = 0;
  for (auto slot = slots.upper_bound(last - last % options_.checkpoint_interval);
       slot != slots.end() && slot->first <= last; ++slot) {
    if (slot->second.chosen) bytes += slot->second.chosen->batch->encoded.size();
  }
  return bytes;
}

Sequence LeaderCore::highest_proposed() const {
  const auto& slots = log_.slots();
  for (auto slot = slots.rbegin(); slot != slots.rend() && slot->first > log_.committed(); ++slot) {
    if (slot->second.proposal) return slot->first;
  }
  return log_.committed();
}

std::size_t LeaderCore::bytes_in_flight() const {
  const auto& slots = log_.slots();
  std::size_t bytes = 0;
  for (auto slot = slots.upper_bound(log_.committed()); slot != slots.end(); ++slot) {
    if (slot->second.proposal) bytes += slot->second.proposal->batch->encoded.size();
  }
  return bytes;
}

void LeaderCore::check_invariants() const {
  STEWARD_CHECK(options_.quorums.sound());
  log_.check_invariants();
  view_.check_invariants();
  store_.check_invariants();
  status_.check_invariants();
  checkpoints_.check_invariants();
  normal_case_->check_invariants();
}

// These bytes are replicated state, so their order is fixed even where it interleaves the parts.
Bytes LeaderCore::save() const {
  Bytes out;
  append_u64(out, view_.number());
  log_.encode(out);
  append_u8(out, view_.installed() ? 1 : 0);
  append_u8(out, suspicion_.expects_work() ? 1 : 0);
  view_.encode(out);
  store_.encode(out);
  view_changer_.encode_ticks(out);
  batches_.encode_requests(out);
  status_.encode_claimed(out);
  view_changer_.encode_shown(out);
  batches_.encode_given(out);
  status_.encode_asked(out);
  suspicion_.encode(out);
  exchange_.encode(out);
  checkpoints_.encode_ahead(out);
  status_.encode_missed(out);
  checkpoints_.encode_votes(out);
  incarnations_.encode(out);
  return out;
}

bool LeaderCore::restore(BytesView saved) {
  Reader in(saved);
  const View view = in.u64();
  log_ = OrderedLog(options_);
  if (!log_.decode(in)) return false;
  const bool installed = in.u8() == 1;
  suspicion_.expect_work(in.u8() == 1);
  if (!view_.decode(view, installed, in)) return false;
  store_.decode(in);
  view_changer_.decode_ticks(in);
  if (!batches_.decode_requests(in)) return false;
  status_.decode_claimed(in);
  view_changer_.decode_shown(in);
  batches_.decode_given(in);
  status_.decode_asked(in);
  suspicion_.decode(in);
  exchange_.decode(in);
  if (!checkpoints_.decode_ahead(in)) return false;
  status_.decode_missed(in);
  return checkpoints_.decode_votes(in) && incarnations_.decode(in);
}

}  // namespace steward::agreement
