#include "protocol/agreement/progress_watch.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "common/backoff.h"
#include "common/probe.h"

namespace steward::agreement {
namespace {

constexpr Sequence kBatchesPerHalving = 16;
constexpr std::uint32_t kMaxDoublings = 20;
// A wait of half the timeout spans a whole tick.
constexpr int kTicksPerTimeout = 4;
constexpr std::uint32_t kCalmTicksPerHalving = 2 * kTicksPerTimeout;
// Of the last 16 proposals.
constexpr int kMaxLate = 8;
// A proposal is late after this part of the timeout.
constexpr int kLatePart = 4;

}  // namespace

Duration ProgressWatch::timeout(Waiting waiting) const {
  const bool first = doublings_ == 0 || waiting != Waiting::kNewView;
  // A change has usually just doubled it: the new view may still take as long as the old one had.
  const std::uint32_t doublings =
      std::min((first ? doublings_ : doublings_ - 1) + vain_reports_, kMaxDoublings);
  const Duration longest = std::max(options_.view_change_timeout, options_.view_change_cap);
  return doubled(options_.view_change_timeout, doublings, longest);
}

std::uint32_t ProgressWatch::doublings_to_cap() const {
  std::uint32_t doublings = 0;
  for (Duration length = options_.view_change_timeout; length < options_.view_change_cap;
       length *= 2) {
    ++doublings;
  }
  return doublings;
}

bool ProgressWatch::is_slow() const { return std::popcount(history_) > kMaxLate; }

void ProgressWatch::note_progress(Sequence executed) {
  if (executed <= executed_) return;
  progress_ += executed - executed_;
  executed_ = executed;
  has_expired_ = false;
  vain_reports_ = 0;
  if (progress_ < kBatchesPerHalving) return;
  progress_ = 0;
  if (doublings_ > 0) --doublings_;
}

void ProgressWatch::rearm(Waiting waiting, View view, Sequence executed, bool leader_due,
                          Actions& actions) {
  if (!enabled()) return;
  if (waiting != Waiting::kNewView) note_progress(executed);
  Armed wanted{waiting, view, waiting == Waiting::kProgress ? executed : 0};
  if (waiting == Waiting::kNothing) wanted = {};
  if (wanted != armed_) {
    armed_ = wanted;
    has_moved_ = ends_back_offs_;
    const bool none = waiting == Waiting::kNothing;
    actions.timers.push_back({kTimer, none ? std::nullopt : std::optional(timeout(waiting))});
  }
  leader_due = leader_due && !options_.host_judges_speed;
  if (!leader_due) late_ = false;
  if (leader_due != late_armed_) {
    late_armed_ = leader_due;
    const Duration lateness = options_.view_change_timeout / kLatePart;
    actions.timers.push_back({kLateTimer, leader_due ? std::optional(lateness) : std::nullopt});
  }
}

// Under light load, the batches that halve the timeout could take hours. The ticks pause in a
// stall.
void ProgressWatch::watch_for_calm(Actions& actions) {
  if (!ends_back_offs_ || doublings_ == 0) return;
  doublings_ = std::min(doublings_, doublings_to_cap());
  const bool is_stalled = armed_.waiting != Waiting::kNothing && (!has_moved_ || vain_reports_ > 0);
  if (doublings_ == 0 || is_tick_armed_ || is_stalled) return;
  is_tick_armed_ = true;
  has_moved_ = false;
  actions.timers.push_back({kCalmTimer, timeout(Waiting::kProgress) / kTicksPerTimeout});
}

void ProgressWatch::calm_timer_fired() {
  if (!std::exchange(is_tick_armed_, false)) return;
  calm_ticks_ = armed_.waiting == Waiting::kNothing || has_moved_ ? calm_ticks_ + 1 : 0;
  if (calm_ticks_ < kCalmTicksPerHalving || doublings_ == 0) return;
  probe<"calm halves a timeout">();
  --doublings_;
  calm_ticks_ = 0;
}

void ProgressWatch::reported_in_vain() {
  if (!ends_back_offs_) return changing();
  vain_reports_ = std::min(vain_reports_ + 1, doublings_to_cap());
}

// Older versions also double the timeout for each repeated suspicion, so its length shows nothing
// about the network.
void ProgressWatch::end_back_offs(bool does) {
  const bool is_raised = does && !ends_back_offs_;
  ends_back_offs_ = does;
  if (!is_raised || doublings_ == 0) return;
  probe<"raise resets a doubled timeout">();
  doublings_ = 0;
  armed_ = {};
}

bool ProgressWatch::expired() {
  if (armed_ == Armed{}) return false;
  armed_ = {};
  has_expired_ = true;
  return true;
}

void ProgressWatch::late_timer_fired() { late_ = late_armed_; }

bool ProgressWatch::proposal_came() {
  if (!enabled()) return false;
  history_ = static_cast<std::uint16_t>(history_ << 1 | (late_ ? 1 : 0));
  late_ = false;
  return is_slow();
}

void ProgressWatch::changing() {
  if (std::exchange(has_expired_, false) || !options_.host_judges_speed) {
    doublings_ = std::min(doublings_ + 1, kMaxDoublings);
  } else if (progress_ > 0 && doublings_ > 0) {
    --doublings_;  // Otherwise each rotation past a crashed server would double the timeout.
  }
  progress_ = 0;
}

void ProgressWatch::installed() {
  history_ = 0;
  late_ = false;
}

void ProgressWatch::encode(Bytes& out) const {
  append_u8(out, static_cast<std::uint8_t>(armed_.waiting));
  append_u64(out, armed_.view);
  append_u64(out, armed_.executed);
  // The upper bytes are zero under the cluster versions that know only the lowest.
  const std::uint32_t flags =
      (is_tick_armed_ ? 1U : 0U) | (has_moved_ ? 2U : 0U) | (ends_back_offs_ ? 4U : 0U);
  append_u32(out, flags << 24U | calm_ticks_ << 16U | vain_reports_ << 8U | doublings_);
  append_u64(out, executed_);
  append_u64(out, progress_);
  append_u8(out, late_armed_ ? 1 : 0);
  append_u8(out, late_ ? 1 : 0);
  append_u32(out, history_);
}

void ProgressWatch::decode(Reader& in) {
  const std::uint8_t waiting = in.u8();
  if (waiting > static_cast<std::uint8_t>(Waiting::kNewView)) return in.fail();
  armed_.waiting = static_cast<Waiting>(waiting);
  armed_.view = in.u64();
  armed_.executed = in.u64();
  const std::uint32_t back_off = in.u32();
  is_tick_armed_ = (back_off >> 24U & 1U) != 0;
  has_moved_ = (back_off >> 24U & 2U) != 0;
  ends_back_offs_ = (back_off >> 24U & 4U) != 0;
  calm_ticks_ = back_off >> 16U & 0xffU;
  vain_reports_ = back_off >> 8U & 0xffU;
  doublings_ = std::min(back_off & 0xffU, kMaxDoublings);
  executed_ = in.u64();
  progress_ = in.u64();
  late_armed_ = in.u8() == 1;
  late_ = in.u8() == 1;
  history_ = static_cast<std::uint16_t>(in.u32());
}

}  // namespace steward::agreement
