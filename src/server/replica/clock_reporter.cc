#include "server/replica/clock_reporter.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "server/state/counters.h"
#include "wire/signing.h"

namespace steward::replica {
namespace {

constexpr UnixMs kPatienceMs = ClockReporter::kPatience / 1ms;
constexpr UnixMs kFarAheadMs = 10'000;  // A smaller error soon ceases to matter.
constexpr Duration kLongestRest = 10s;
constexpr UnixMs kTickMs = 1000;
constexpr UnixMs kIntervalMs = ClockReporter::kInterval / 1ms;

}  // namespace

ClockReporter::ClockReporter(const ordering::EpochConfig& epoch,
                             std::shared_ptr<const crypto::Signer> signer,
                             const state::Execution& execution, const Upgrade& upgrade,
                             step::Outbox& box)
    : epoch_(epoch),
      key_(epoch.keys->sites.at(epoch.self.site).member(epoch.self.server)),
      signer_(std::move(signer)),
      execution_(execution),
      upgrade_(upgrade),
      box_(box),
      timer_(step::TimerClass::kClock, box) {}

// A reading far ahead of agreed time may be that of a wrong clock, which may be corrected any time.
bool ClockReporter::may_have_work() const {
  const state::AgreedClock& agreed = execution_.clock();
  return agreed.ticks() || execution_.service().deadlines() != nullptr || owes_raise() ||
         execution_.service().unmoved_bytes() > 0 ||
         agreed.reading_of(key_) > agreed.now() + kFarAheadMs;
}

void ClockReporter::finish_step() {
  if (signer_ && may_have_work()) timer_.start(Duration(0));
}

std::optional<verify::CheckedUpdate> ClockReporter::on_timer(UnixMs clock) {
  timer_.on_fired();
  if (!may_have_work()) {
    lag_ms_ = busy_since_ = 0;
    return std::nullopt;
  }
  // Agreed time stands still without deadlines, so one that counts from it may be overdue at once.
  if (busy_since_ == 0 || busy_since_ > clock) busy_since_ = clock;
  lag_ms_ = std::min(lag_at(clock), clock - busy_since_);
  if (std::exchange(position_, execution_.position()) != execution_.position()) since_batch_ = 0ms;
  const UnixMs tick = execution_.clock().now() / kTickMs;
  if (std::exchange(tick_, tick) != tick) since_tick_ = 0ms;
  const UnixMs due = due_at(clock).value_or(clock + kIntervalMs);
  auto made = due <= clock ? report(clock) : std::nullopt;
  wait(due <= clock ? kInterval : std::min(due - clock, kIntervalMs) * 1ms);
  return made;
}

UnixMs ClockReporter::lag_at(UnixMs clock) const {
  const BuiltInService* deadlines = execution_.service().deadlines();
  if (deadlines == nullptr) return 0;
  return clock - std::min(clock, deadlines->next_expiry(execution_.clock().now()).value_or(clock));
}

std::optional<UnixMs> ClockReporter::due_at(UnixMs clock) const {
  const UnixMs agreed = execution_.clock().now();
  const UnixMs own = execution_.clock().reading_of(key_);
  const bool is_relied_on = execution_.clock().relies_on(key_);
  const bool has_just_reported = since_report_ < kPatience;
  if (execution_.has_ended() || (has_just_reported && !is_relied_on)) return std::nullopt;
  if (owes_raise()) return has_just_reported ? std::nullopt : std::optional(clock);
  // A wrong reading would count as a fault until the true time has caught up with it.
  if (!has_just_reported && own > std::max(clock, agreed) + kFarAheadMs) {
    probe<"reading of a corrected clock replaced">();
    return clock;
  }
  // Each batch moves only some old data or expired keys away, and a report causes the next batch.
  const bool causes_batches = is_relied_on || since_batch_ >= kPatience;
  if (causes_batches && execution_.service().unmoved_bytes() > 0) {
    probe<"clock reported to move old data to disk">();
    return clock;
  }
  const BuiltInService* deadlines = execution_.service().deadlines();
  if (causes_batches && deadlines != nullptr &&
      (deadlines->has_garbage() || deadlines->next_expiry(0) <= agreed)) {
    probe<"clock reported to remove expired keys">();
    return clock;
  }
  // If its last report was slow and agreed time moves, those of the others are late and not lost.
  const bool leaves_tick =
      !is_relied_on && rest_ > kPatience && !awaits_report() && since_tick_ < 2 * kPatience;
  if (leaves_tick) probe<"server with a slow report leaves the tick to others">();
  // A faulty server can help to advance the time, and never settle it.
  if (!leaves_tick && !has_just_reported && execution_.clock().ticks() &&
      execution_.clock().needs_stamp_of(key_) && execution_.service().built_in().next_expiry(0)) {
    probe<"clock reported to settle the time">();
    return clock;
  }
  const auto next = next_deadline(std::max({agreed, own, has_just_reported ? reported_ : 0}),
                                  execution_.clock().ticks() && !leaves_tick);
  if (!next) return std::nullopt;
  return *next + (is_relied_on ? 0 : kPatienceMs);
}

// All servers tick at whole seconds, so that their reports share a batch.
std::optional<UnixMs> ClockReporter::next_deadline(UnixMs after, bool ticks) const {
  const BuiltInService* deadlines = execution_.service().deadlines();
  const auto expiry = deadlines == nullptr ? std::nullopt : deadlines->next_expiry(after);
  if (!ticks) return expiry;
  const UnixMs tick = (after / kTickMs + 1) * kTickMs;
  return std::min(tick, expiry.value_or(tick));
}

bool ClockReporter::awaits_report() const {
  return session_ != 0 && !execution_.settled({key_, session_, timestamps_.at(session_ - 1)});
}

// A report that is overdue is repeated, because further ones would only lengthen a slow cluster's
// queues.
std::uint64_t ClockReporter::next_session() const {
  if (since_report_ >= kPatience && awaits_report()) {
    probe<"overdue clock report repeated">();
    return session_;
  }
  const std::uint64_t sessions =
      std::min(wire::kClockSessions, execution_.sessions().table().limits().sessions);
  return 1 + session_ % sessions;
}

// While its last report in a session is not executed, the next one has the same timestamp, and so
// takes its place if it was lost.
std::optional<verify::CheckedUpdate> ClockReporter::report(UnixMs clock) {
  const std::uint64_t session = next_session();
  const auto* known = execution_.sessions().table().find(key_, session);
  const std::uint64_t timestamp = known == nullptr ? 1 : known->timestamp + 1;
  const bool is_repeat = std::exchange(timestamps_.at(session - 1), timestamp) == timestamp;
  if (is_repeat && since_report_ < kPatience) return std::nullopt;
  session_ = session;
  reported_ = clock;
  since_report_ = 0ms;
  box_.count(state::counters::kClockReports);
  wire::Update update = wire::clock_report(key_, session, timestamp, clock);
  if (owes_raise()) update.set_raise_rules(kNewestRules);
  // The previous release must be able to check it if this server goes back.
  if (execution_.rules().is(Rules::newest())) update.set_stamp_ms(execution_.clock().now());
  wire::SignedUpdate out;
  out.set_update(update.SerializeAsString());
  out.set_signature(signer_->sign(wire::whole_update_statement(epoch_.domain, out.update())));
  return verify::CheckedUpdate{.client = key_,
                               .session = session,
                               .timestamp = timestamp,
                               .encoded = out.SerializeAsString(),
                               .reports_clock = true};
}

void ClockReporter::wait(Duration time) {
  since_report_ += time;
  since_batch_ += time;
  since_tick_ += time;
  rest_ = std::clamp(awaits_report() ? rest_ + 2 * time : rest_ - time, Duration(0), kLongestRest);
  // A stall leaves agreed time behind, and a Byzantine server could keep it there during a rest.
  if (since_batch_ >= kPatience) rest_ = 0ms;
  timer_.restart(time);
}

}  // namespace steward::replica
