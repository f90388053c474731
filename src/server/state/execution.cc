#include "server/state/execution.h"

#include <algorithm>
#include <string>

#include "common/check.h"
#include "common/probe.h"
#include "wire/claimed_result.h"
#include "wire/limits.h"
#include "wire/schema.h"
#include "wire/write_window.h"

namespace steward::state {
namespace {

// Most requests have failed by then (connect::kRequestDeadline).
constexpr UnixMs kResultIsAwaitedMs = 60'000;

}  // namespace

Execution::Execution(std::unique_ptr<StateMachine> service, PageSet& pages,
                     std::shared_ptr<const crypto::KeyDirectory> keys,
                     const ClientTable::Limits& table, std::optional<crypto::Digest> initial,
                     ClockQuorums clocks)
    : keys_(std::move(keys)),
      service_(std::move(service)),
      progress_(keys_.get(), initial),
      sessions_(progress_, table),
      clock_(std::move(clocks)),
      restore_(*service_, pages, keys_ == nullptr ? 1 : keys_->operators_needed),
      actions_(keys_.get()),
      action_log_(pages),
      runner_(*service_, pages, keys_.get(), progress_, admin_log_),
      pages_(pages, *service_, progress_, sessions_, clock_, admin_log_, restore_, actions_,
             action_log_) {
  pages_.set_rules(keys_ == nullptr ? Rules::newest() : Rules(keys_->rules));
}

void Execution::execute(Sequence sequence, const wire::BatchPtr& batch) {
  STEWARD_CHECK(has_state());
  progress_.advance(sequence);
  if (has_ended()) return probe<"batch ordered after the end of its epoch">();
  runner_.prefetcher().before_batch(*batch);
  runner_.begin_batch();
  answered_bytes_.clear();
  for (const Bytes& item : batch->items) execute_update(item);
  runner_.finish_batch();
  done_.push_back({position(), batch});
  pages_.finish_batch(std::exchange(is_marked_, false));
}

void Execution::execute_update(BytesView item) {
  const auto decision = sessions_.decide(item, rules().has(Feature::kSessionOwners));
  if (!decision) return;
  const wire::Update& update = decision->update;
  if (keys_ != nullptr && is_renewal_step(update, *keys_, rules())) return;
  if (decision->verdict == Sessions::Verdict::kExpired && makes_replies_) {
    replies_.push_back(sessions_.reply(decision->key, update.origin()).value());
  }
  // A repeat gets no reply, which could be far larger than the repeat. A client that has missed the
  // first reply asks again.
  if (decision->verdict != Sessions::Verdict::kExecute) return;
  new_bytes_.add(item.size());
  if (rules().has(Feature::kAwaitedResults)) sessions_.acknowledge(*decision);
  Bytes result = apply(*decision);
  if (makes_replies_) replies_.push_back(sessions_.first_reply(*decision, result));
  // The table keeps no such result, so no other update can ever get a signature for it.
  if (makes_replies_ && asks_for_claim(update) &&
      !wire::ClaimedResult::decode(result).value().claim.empty()) {
    replies_.back().set_claim_signature("");
  }
  if (update.is_read() && rules().has(Feature::kUnstoredReads)) {
    probe<"result of an ordered read is not kept">();
    return sessions_.record_read(*decision);
  }
  const bool is_awaited =
      rules().has(Feature::kAwaitedResults) && kind_of(update) == UpdateKind::kForService;
  sessions_.record(*decision, std::move(result),
                   is_awaited ? clock_.now() + kResultIsAwaitedMs : 0);
}

Bytes Execution::apply(const Sessions::Decision& decision) {
  const wire::Update& update = decision.update;
  if (keys_ != nullptr && is_clock_report(update, *keys_, rules())) {
    progress_.count_update();
    const UnixMs unsettled = clock_.settled();
    clock_.report(update.client(), update.clock_ms(), update.stamp_ms());
    runner_.advance_time({clock_.now(), unsettled});
    return {};
  }
  const UpdateKind kind = kind_of(update);
  if (kind == UpdateKind::kRestoreStep) return restore(decision);
  if (kind == UpdateKind::kActionStep) return take_action_step(decision);
  if (!rules().has(Feature::kRestoreIntoEmptyStore)) restore_.abandon();
  if (kind == UpdateKind::kForService) return apply_in_window(decision);
  if (is_restoring()) probe<"restore outlasts a step of a change">();
  const std::uint64_t before = updates_of_clients(progress_, clock_);
  Bytes result = kind == UpdateKind::kRaise ? raise(update) : reconfigure(update);
  if (rules().has(Feature::kRestoreIntoEmptyStore)) restore_.pass(before);
  return result;
}

Bytes Execution::apply_in_window(const Sessions::Decision& decision) {
  const wire::Update& update = decision.update;
  if (update.is_barrier() && rules().has(Feature::kReadBarriers)) {
    probe<"barrier ordered">();
    clock_.start_ticking();
    pass_over();
    return {};
  }
  if (update.margin_ms() == 0 || !rules().has(Feature::kWriteWindows)) return serve(decision);
  clock_.start_ticking();
  const UnixMs now = clock_.now();
  // Stamps go on while wrong clocks hold agreed time still, so no write is postponed for good.
  const UnixMs latest = std::max(now, update.stamp_ms());
  const UnixMs stamp = std::max(update.stamp_ms(), clock_.earliest_stamp());
  if (!wire::WriteWindow{stamp, update.margin_ms()}.contains(now)) {
    now > stamp ? probe<"late write refused">() : probe<"early write refused">();
  } else if (!sessions_.make_room(decision, latest)) {
    probe<"write is postponed for lack of room for its result">();
  } else {
    return wire::timed_result(now, serve(decision));
  }
  pass_over();
  return wire::timed_result(now, std::nullopt);
}

Bytes Execution::serve(const Sessions::Decision& decision) {
  const wire::Update& update = decision.update;
  const Bytes& client = update.client();
  const BytesView signed_part = decision.signed_update.update();
  const bool is_operator = keys_ != nullptr && keys_->is_operator(client);
  const bool acts_alone = is_operator && !runner_.needs_approval(client);
  const std::uint64_t before = updates_of_clients(progress_, clock_);
  if (asks_for_claim(update)) clock_.start_ticking();
  Bytes result = asks_for_claim(update) ? runner_.execute_with_claim(update, signed_part)
                                        : runner_.execute(update, signed_part, acts_alone);
  if (const Bytes words = runner_.take_words(); !words.empty()) log_command(decision, words);
  // These keys cannot change a user's service, and so must not prevent its restore.
  if (keys_ != nullptr && keys_->may_inspect(client) && !acts_alone &&
      !runner_.built_in().is_store()) {
    for (auto each = before; each < updates_of_clients(progress_, clock_); ++each)
      restore_.pass(each);
  }
  restore_.abandon_unless_empty(updates_of_clients(progress_, clock_));
  return result;
}

// With a window, or as a barrier, the result would have another form.
bool Execution::asks_for_claim(const wire::Update& update) const {
  return !update.nonce().empty() && update.is_read() && rules().has(Feature::kUnstoredReads) &&
         update.margin_ms() == 0 && !update.is_barrier() && !update.packed() &&
         kind_of(update) == UpdateKind::kForService;
}

// The service has not seen this update, so it is as fit for a restore as it was.
void Execution::pass_over() {
  restore_.pass(updates_of_clients(progress_, clock_));
  progress_.count_update();
}

Bytes Execution::restore(const Sessions::Decision& decision) {
  const wire::Update& update = decision.update;
  const Bytes& client = update.client();
  const bool acts_alone = keys_->is_operator(client) && !runner_.needs_approval(client);
  const Restore::Sender sender{client, acts_alone, keys_->is_operator(client),
                               runner_.may_read_everything(client)};
  pages_.flush_sessions();
  Bytes result =
      restore_.execute(update.payload(), sender, updates_of_clients(progress_, clock_), rules());
  progress_.count_update();
  if (const auto command = restore_.take_order()) {
    admin_log_.add(position(), client, *command, rules());
    log_command(decision, *command);
  }
  return result;
}

// --- actions

Bytes Execution::take_action_step(const Sessions::Decision& decision) {
  const Bytes& sender = decision.update.client();
  if (!decision.update.is_read()) clock_.start_ticking();  // The log tells the time of an action.
  auto step = wire::read<wire::ActionStep>(decision.update.payload(), "step of an action");
  // A small question can have a large answer, which every server makes and holds for the batch.
  std::size_t& answered = answered_bytes_[sender];
  if (step && answered > limits::kMaxUpdateBytes && (step->has_shows() || step->has_reads_log())) {
    step = bad_input("this key has asked for too much at once, and has to try again");
  }
  const auto decided = step ? actions_.take(*step, sender) : step.error();
  wire::ActionResult result;
  if (!decided) result.set_refusal(decided.error().message);
  if (decided && *decided) {
    result.set_result(execute_action(**decided, sender));
  } else {
    pass_over();
  }
  actions_.describe(step ? *step : wire::ActionStep(), sender, result);
  if (step && step->has_reads_log()) *result.mutable_log() = action_log_.page(step->reads_log());
  answered += result.ByteSizeLong();
  return result.SerializeAsString();
}

// The service takes the last signer for the author.
Bytes Execution::execute_action(const OpenActions::Decided& decided, const Bytes& sender) {
  probe<"approved action executed">();
  const Bytes& encoded = decided.signed_action.change();
  wire::LogEntry entry = entry_about(wire::ENTRY_ACTION, encoded, "");
  *entry.mutable_signatures() = decided.signed_action.signatures();
  Bytes result;
  if (decided.action.has_restore()) {
    const Status taken =
        restore_.approve(decided.action.restore(), updates_of_clients(progress_, clock_));
    if (!taken) entry.set_failure(result = taken.error().message);
    entry.set_words(restore_.take_order().value_or(""));
    if (taken) admin_log_.add(position(), sender, entry.words(), rules());
    pass_over();
  } else {
    wire::Update update;
    update.set_client(sender);
    update.set_payload(decided.action.payload());
    result = runner_.execute(update, encoded, /*is_operator=*/true);
    entry.set_words(runner_.take_words());
    entry.set_failure(runner_.built_in().error_in(update.payload(), result));
    restore_.abandon_unless_empty(updates_of_clients(progress_, clock_));
  }
  log(std::move(entry));
  return result;
}

void Execution::log_command(const Sessions::Decision& decision, BytesView words) {
  wire::LogEntry entry = entry_about(wire::ENTRY_COMMAND, decision.signed_update.update(), words);
  if (decision.update.restores()) entry.clear_content();  // It would show data of the snapshot.
  wire::KeySignature& by = *entry.add_signatures();
  by.set_key(decision.update.client());
  by.set_signature(decision.signed_update.signature());
  log(std::move(entry));
}

void Execution::log(wire::LogEntry entry) {
  if (!rules().has(Feature::kApprovals)) return;
  entry.set_position(position());
  entry.set_time_ms(clock_.now());
  action_log_.append(std::move(entry));
}

// --- changes and upgrades

// If changes had to wait, a stolen operator key could block its revocation by starting restores.
bool Execution::holds_back(BytesView item) const {
  if (!is_restoring()) return false;
  wire::SignedUpdate outer;
  wire::Update update;
  if (!rules().has(Feature::kRestoreIntoEmptyStore) ||
      !outer.ParseFromArray(item.data(), static_cast<int>(item.size())) ||
      !update.ParseFromString(outer.update())) {
    return true;
  }
  return kind_of(update) == UpdateKind::kForService;
}

UpdateKind Execution::kind_of(const wire::Update& update) const {
  return keys_ == nullptr ? UpdateKind::kForService : state::kind_of(update, *keys_, rules());
}

Bytes Execution::reconfigure(const wire::Update& update) {
  const bool had_ended = has_ended();
  ChangeState::Outcome outcome = progress_.execute_change(update.payload(), update.client());
  if (has_ended() && !had_ended) {
    const wire::SignedChange& finished = change().pending();
    wire::LogEntry entry = entry_about(wire::ENTRY_CHANGE, finished.change(), outcome.words);
    *entry.mutable_signatures() = finished.signatures();
    log(std::move(entry));
  }
  if (!outcome.words.empty()) admin_log_.add(position(), update.client(), outcome.words, rules());
  outcome.result.set_rules(rules().number());
  is_marked_ = is_marked_ || outcome.marks;
  progress_.count_update();
  return outcome.result.SerializeAsString();
}

// The result is the cluster version, or is empty if the raise is refused.
Bytes Execution::raise(const wire::Update& update) {
  progress_.count_update();
  const std::uint64_t serial = change().serial();
  if (!progress_.admit_raise(update)) return {};
  const Rules raised(update.raise_rules());
  if (!rules().includes(raised)) {
    pages_.set_rules(raised);
    log(entry_about(wire::ENTRY_UPGRADE, "", "cluster version " + std::to_string(raised.number())));
  }
  restore_.follow_raise();
  probe<"cluster version raised">();
  std::string words = "rules " + std::to_string(rules().number());
  if (change().serial() != serial) words += ", and withdraw the unfinished change";
  admin_log_.add(position(), update.client(), words, rules());
  return std::to_string(rules().number());
}

void Execution::add_status(wire::StatusReply& reply) const {
  reply.set_sequence(position());
  progress_.add_change_status(reply);
  // The status computes no digest, because that takes time and may read records.
  if (const auto known = pages_.known_digest()) reply.set_state_digest(known->str());
  reply.set_updates_executed(updates());
  reply.set_sessions(sessions_.table().sessions());
  reply.set_rules(rules().number());
  reply.set_restoring(is_restoring());
  reply.set_snapshot_ms(restore_.snapshot_time());
  reply.set_open_actions(actions_.size());
  reply.set_action_steps(actions_.steps() + action_log_.entries());
  runner_.add_status(reply);
}

}  // namespace steward::state
