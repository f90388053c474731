#include "server/state/execution.h"

#include <algorithm>
#include <string>

#include "common/check.h"
#include "common/probe.h"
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
      runner_(*service_, pages, keys_.get(), progress_, admin_log_),
      pages_(pages, *service_, progress_, sessions_, clock_, admin_log_, restore_) {
  pages_.set_rules(keys_ == nullptr ? Rules::newest() : Rules(keys_->rules));
}

void Execution::execute(Sequence sequence, const wire::BatchPtr& batch) {
  STEWARD_CHECK(has_state());
  progress_.advance(sequence);
  if (has_ended()) return probe<"batch ordered after the end of its epoch">();
  runner_.prefetcher().before_batch(*batch);
  runner_.begin_batch();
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
  if (kind == UpdateKind::kRestoreStep) return restore(update);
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
  const BytesView signed_part = decision.signed_update.update();
  if (update.is_barrier() && rules().has(Feature::kReadBarriers)) {
    probe<"barrier ordered">();
    clock_.start_ticking();
    pass_over();
    return {};
  }
  if (update.margin_ms() == 0 || !rules().has(Feature::kWriteWindows)) {
    return serve(update, signed_part);
  }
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
    return wire::timed_result(now, serve(update, signed_part));
  }
  pass_over();
  return wire::timed_result(now, std::nullopt);
}

Bytes Execution::serve(const wire::Update& update, BytesView signed_part) {
  Bytes result = runner_.execute(update, signed_part, is_from_operator(update));
  restore_.abandon_unless_empty(updates_of_clients(progress_, clock_));
  return result;
}

// The service has not seen this update, so it is as fit for a restore as it was.
void Execution::pass_over() {
  restore_.pass(updates_of_clients(progress_, clock_));
  progress_.count_update();
}

Bytes Execution::restore(const wire::Update& update) {
  pages_.flush_sessions();
  Bytes result = restore_.execute(update.payload(), updates_of_clients(progress_, clock_), rules());
  progress_.count_update();
  if (const auto command = restore_.take_order()) {
    admin_log_.add(position(), update.client(), *command, rules());
  }
  return result;
}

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

bool Execution::is_from_operator(const wire::Update& update) const {
  return keys_ != nullptr && keys_->is_operator(update.client());
}

Bytes Execution::reconfigure(const wire::Update& update) {
  ChangeState::Outcome outcome = progress_.execute_change(update.payload(), update.client());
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
  if (!rules().includes(raised)) pages_.set_rules(raised);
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
  runner_.add_status(reply);
}

}  // namespace steward::state
