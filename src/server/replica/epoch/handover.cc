#include "server/replica/epoch/handover.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/probe.h"
#include "common/rules_field.h"
#include "protocol/epochs/link_version.h"

namespace steward::replica {

Handover::Handover(const ordering::EpochConfig& epoch, EpochExchange& exchange,
                   state::Execution& execution, state::Snapshots& snapshots, step::Outbox& box)
    : exchange_(exchange),
      execution_(execution),
      snapshots_(snapshots),
      box_(box),
      stored_(snapshots.pages().forest(), box),
      offers_(epoch.cluster, exchange.routes(), box),
      pull_(exchange, epoch.nonce, snapshots.pages().forest(), box) {
  if (!execution.service().serves_readers()) exchange.refuse_readers();
  if (!execution.service().built_in().changes_accountability()) exchange.refuse_accountability();
  offers_.share([this](Sequence position) { return pull_.shared(position); });
}

// A damaged state stays, because no other server may have its intact ranges. The initial state is
// repaired like a snapshot, and the fetch that builds on an older state also fills its holes.
void Handover::open(step::layout::Stored& stored) {
  stored_.open(stored);
  if (exchange_.chain().current().number > 0) snapshots_.inherit({});
  take_inherited();
}

void Handover::take_inherited() {
  const auto& states = stored_.by_position();
  const auto later = states.upper_bound(initial().position());
  inherited_ = later == states.begin() ? state::Pages() : std::prev(later)->second;
  if (inherited_.empty() || state::pages_root(inherited_).view() != initial().digest()) return;
  execution_.pages().hold_initial(inherited_);
  snapshots_.inherit(inherited_);
  offers_.keep_initial(initial().position(), inherited_);
}

// --- inputs

void Handover::on_request(step::ConnectionId connection, const verify::EpochAsked& asked,
                          const std::function<wire::StatusReply()>& status) {
  const wire::EpochRequest& request = asked.request;
  const auto asker = exchange_.routes().take(connection, asked);
  if (!asker) return;
  const bool takes_part = exchange_.takes_part(asker->key);
  if (request.has_part()) {
    if (takes_part) offers_.on_request(*asker, request.part());
    return;
  }
  const bool is_operator = exchange_.chain().current().keys->is_operator(asker->key);
  wire::EpochReply reply = exchange_.answer(asker->key, request);
  if (takes_part || is_operator) offers_.list_in(reply);
  if (is_operator && request.ready_at() > 0) {
    *reply.mutable_readiness() = readiness(request, reply, status());
  }
  exchange_.routes().answer(*asker, std::move(reply));
}

wire::Readiness Handover::readiness(const wire::EpochRequest& asked, const wire::EpochReply& reply,
                                    const wire::StatusReply& status) const {
  const std::string other = epochs::version_obstacle(exchange_.proposal(), execution_.rules());
  if (!other.empty()) return exchange_.readiness(asked, {}, other);
  const auto state =
      std::ranges::find(reply.offers(), asked.ready_at(), &wire::SharedState::position);
  const std::string obstacle = exchange_.obstacle_in(asked, status);
  if (state != reply.offers().end()) return exchange_.readiness(asked, *state, obstacle);
  return exchange_.readiness(asked, {},
                             obstacle.empty() ? "has not caught up with the others" : obstacle);
}

step::Fetched Handover::on_reply(const Bytes& from, const wire::EpochReply& reply) {
  const auto source = exchange_.routes().take(from, reply);
  if (!source) return {};
  if (reply.has_part()) return follow(pull_.on_answer(*source, reply.part(), inherited_));
  exchange_.on_reply(*source, reply);
  return {};
}

step::Fetched Handover::on_timer(step::HandoverTimer timer) {
  switch (timer) {
    case step::HandoverTimer::kPrefetch:
      return follow(pull_.on_timer());
    case step::HandoverTimer::kHandover:
      offers_.on_timer();
      break;
    case step::HandoverTimer::kEpochPoll:
      exchange_.on_timer(step::TimerClass::kEpochPoll);
      break;
    case step::HandoverTimer::kFinalStateStored:
      exchange_.vote(end_.value());
      break;
  }
  return {};
}

step::Fetched Handover::follow(StatePull::Outcome outcome) {
  step::Fetched fetched{true, outcome.is_gone ? 1U : 0U};
  if (!outcome.pages) return fetched;
  probe<"member fetches the initial state of its epoch">();
  stored_.erase_up_to(outcome.position);
  stored_.put(outcome.position, std::move(*outcome.pages));
  take_inherited();
  fetched.certificate.emplace();
  return fetched;
}

// --- the end of a step

void Handover::finish_step(Sequence stable) {
  if (execution_.rules().has(Feature::kReconfiguration)) exchange_.begin_asking();
  follow_initial_state(stable);
  exchange_.follow(execution_.change());
  for (auto& [position, pages] : execution_.pages().take_marked_states()) {
    offers_.keep(position, std::move(pages));
  }
  if (!execution_.is_changing()) offers_.forget();
  if (execution_.has_ended() && !end_) store_final_state();
  exchange_.finish_step();
}

void Handover::finish_step_before_start() {
  if (exchange_.chain().current().number > 0) exchange_.begin_asking();
  if (snapshots_.stored().sequence == 0) follow_initial_state(0);
  exchange_.finish_step();
}

// Two fetches must not share the forest's drafts, and that of a checkpoint goes first.
void Handover::follow_initial_state(Sequence stable) {
  if (execution_.has_state() || execution_.pages().holds(0) || snapshots_.transferring()) {
    if (pull_.is_active()) pull_.stop();
  } else {
    pull_.fetch(initial());
  }
  snapshots_.await_state(execution_.has_state() ? nullptr : &inherited_);
  if (!execution_.has_state() || inherited_.empty()) return;
  // A logical machine also takes checkpoints while it waits for its state.
  if (!state_since_) state_since_ = std::max<Sequence>(snapshots_.stored().sequence, 1);
  if (std::min(stable, snapshots_.stored().sequence) < *state_since_) return;
  inherited_.clear();
  execution_.pages().hold_initial(std::nullopt);
  snapshots_.inherit({});
  offers_.forget_initial();
  stored_.erase_up_to(initial().position());
}

void Handover::store_final_state() {
  state::Pages pages = execution_.pages().final_state();
  wire::EpochEnd& end = end_.emplace();
  end.set_epoch_id(exchange_.chain().current().id());
  end.set_change_digest(crypto::sha256(execution_.change().pending().change()).str());
  end.mutable_state()->set_position(execution_.position());
  end.mutable_state()->set_digest(state::pages_root(pages).str());
  end.set_tickets_digest(wire::digest_of(execution_.change().tickets()));
  end.set_rules(kRulesFieldLimit.number());  // The change names a later version.
  offers_.keep(execution_.position(), pages);
  stored_.put(execution_.position(), std::move(pages));
  box_.output().when_durable.push_back(step::timer_id(step::TimerClass::kFinalStateStored));
}

}  // namespace steward::replica
