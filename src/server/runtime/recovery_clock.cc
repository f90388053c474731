#include "server/runtime/recovery_clock.h"

#include <algorithm>
#include <utility>

#include "server/runtime/counters.h"
#include "wire/catch_up.h"
#include "wire/site_silence.h"
#include "wire/status_counters.h"

namespace steward::runtime {

RecoveryClock::Phase RecoveryClock::phase_of(const wire::StatusReply& status) {
  if (wire::executes_backlog(status)) return Phase::kExecuting;
  return wire::is_catching_up(status) ? Phase::kFetching : Phase::kCaughtUp;
}

void RecoveryClock::look(const wire::StatusReply& status, Clock::time_point now) {
  now_ = now;
  look_at_votes(status);
  look_at_catch_up(status);
}

void RecoveryClock::look_at_votes(const wire::StatusReply& status) {
  const std::string silence = status.silent() + wire::to_string(status.site_silence());
  const bool has_changed = std::exchange(silence_, silence) != silence;
  const bool is_busy = status.transfer().sequence() != 0 || status.has_backlog();
  if (has_changed || silence.empty() || is_busy) silent_since_ = now_;
}

// A backlog that is executed more slowly than it grows makes no progress.
void RecoveryClock::look_at_catch_up(const wire::StatusReply& status) {
  left_ = wire::batches_in_backlog(status);
  const Phase phase = phase_of(status);
  if (std::exchange(phase_, phase) != phase || phase == Phase::kCaughtUp) {
    phase_began_ = advanced_at_ = now_;
    first_left_ = least_left_ = left_;
  }
  const std::uint64_t fetched = status.transfer().fetched_bytes();
  if (std::exchange(fetched_bytes_, fetched) != fetched || left_ < least_left_) advanced_at_ = now_;
  // A trusted node does not see how far its executors have fetched the state.
  if (phase == Phase::kFetching && !status.has_transfer()) advanced_at_ = now_;
  least_left_ = std::min(least_left_, left_);
}

std::uint64_t RecoveryClock::ms_since(Clock::time_point then) const {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now_ - then).count());
}

std::uint64_t RecoveryClock::backlog_left_ms() const {
  if (phase_ != Phase::kExecuting || left_ >= first_left_) return 0;
  return ms_since(phase_began_) * left_ / (first_left_ - left_);
}

void RecoveryClock::fill(wire::StatusReply& status) const {
  wire::add_counter(status, counters::kNotVotingMs, ms_since(silent_since_));
  wire::add_counter(status, counters::kCatchUpStalledMs, ms_since(advanced_at_));
  wire::add_counter(status, counters::kBacklogLeftMs, backlog_left_ms());
}

}  // namespace steward::runtime
