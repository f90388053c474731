#include "client/window_choice.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::client {
namespace {

// A write that is asked for so soon after a refusal may be the same one again.
constexpr Duration kRepeatWithin = 2s;
// Answers that follow each other more closely show a queue, and not an outage or a failover.
constexpr Duration kLongestGapOfQueue = 1500ms;
// A longer wait for the next answer is an outage even on a thin link.
constexpr Duration kLongestBatch = 6s;
// Twice as much still fits, whatever the clocks say.
constexpr std::uint64_t kLongestDistanceMs = std::uint64_t{1} << 62;

}  // namespace

// Agreed time stands still in a stall. The estimate must go on then, or a new write would get an
// earlier window than one that its client has abandoned. So only progress begins a new period.
bool WindowChoice::observe(UnixMs agreed, Duration now) {
  if (agreed <= latest_) return false;
  latest_ = agreed;
  const std::int64_t lead =
      static_cast<std::int64_t>(std::min(agreed, kLongestDistanceMs)) - now / 1ms;
  if (!lead_ms_ || now - period_began_ >= kPeriod) {
    earlier_lead_ms_ = lead_ms_;
    lead_ms_ = lead;
    period_began_ = now;
  }
  lead_ms_ = std::max(*lead_ms_, lead);
  const std::int64_t calm_periods = (now - needed_at_) / kPeriod;
  widened_ms_ >>= std::min<std::int64_t>(calm_periods, 63);
  needed_at_ += calm_periods * kPeriod;
  return true;
}

wire::WriteWindow WindowChoice::window_for(Duration asked_at, Duration least_margin) const {
  const auto lead = std::max(lead_ms_, earlier_lead_ms_);
  const std::int64_t stamp = lead ? *lead + asked_at / 1ms : 0;
  return {.stamp = static_cast<UnixMs>(std::max<std::int64_t>(stamp, 0)),
          .margin_ms = std::max(static_cast<std::uint64_t>(least_margin / 1ms), widened_ms_)};
}

void WindowChoice::on_answer(const wire::WriteWindow& window, Duration asked_at, UnixMs agreed,
                             Duration now) {
  observe(agreed, now);
  follow_queue(asked_at, now);
  // Without an estimate, the distance says nothing about the delay.
  const std::uint64_t distance = window.stamp == 0 ? 0 : window.distance_to(agreed);
  const auto waited_ms = static_cast<std::uint64_t>((now - asked_at) / 1ms);
  const bool is_refused = !window.contains(agreed);
  if (!is_refused) {
    if (window.margin_ms <= widened_ms_) widen_for(distance, now);
    // Slow servers delay agreed time too, so only some of the writes that wait so long are refused.
    if (now - asked_at < kLongestBatch || waited_ms < window.margin_ms) return;
  }
  if (window.stamp == 0) return;
  // While agreed time is stuck, even a rare writer has to get through.
  if (!series_ || (asked_at > series_->last + kRepeatWithin && agreed != series_->agreed)) {
    series_ = {.first = now};
  }
  series_->last = now;
  series_->agreed = agreed;
  if (asked_at >= series_->unconfirmed_at) {
    series_->confirmed_ms = std::exchange(series_->unconfirmed_ms, std::max(distance, waited_ms));
    series_->confirmed_at = std::exchange(series_->unconfirmed_at, now);
  }
  // The writes that one outage has delayed were all asked for before the first was answered.
  if (asked_at < std::max(series_->first, series_->confirmed_at)) return;
  if (now - series_->first < kPatience) return;
  // Just after a stall, agreed time is as far behind as the stall was long, and confirms nothing.
  const bool follows_stall = outage_ended_at_ && now - *outage_ended_at_ < kPatience;
  if (follows_stall && agreed < window.stamp && now - asked_at < kLongestBatch) return;
  if (is_refused) probe<"lasting refusals widen the margin">();
  if (!is_refused) probe<"slow answers widen the margin">();
  widen_for(std::min(distance, series_->confirmed_ms), now);
}

// Refusals would send everything through the queue twice, so it does not wait for any. The queue
// may still be growing, so the margin is four times the wait.
void WindowChoice::follow_queue(Duration asked_at, Duration now) {
  if (now - std::max(asked_at, answered_at_.value_or(asked_at)) >= kLongestBatch) {
    outage_ended_at_ = now;
  }
  if (!answered_at_ || now - *answered_at_ >= kLongestGapOfQueue) {
    const bool is_outage = !answered_at_ || now - *answered_at_ >= kLongestBatch ||
                           answers_since_ - asked_at >= kLongestBatch;
    gap_began_ = is_outage ? std::nullopt : answered_at_;
    answers_since_ = now;
  }
  answered_at_ = now;
  const bool has_queued = now - std::max(asked_at, answers_since_) >= kLongestGapOfQueue &&
                          answers_since_ - asked_at < kLongestGapOfQueue;
  // On a thin link, one batch can take longer than such a gap. An outage is no part of the wait.
  const Duration waits_since = std::max(asked_at, outage_ended_at_.value_or(asked_at));
  const bool was_passed_over = gap_began_ && *gap_began_ - waits_since >= kLongestGapOfQueue;
  if (!has_queued && !was_passed_over) return;
  probe<"queue of writes widens the margin">();
  widen_for(static_cast<std::uint64_t>(2 * (now - waits_since) / 1ms), now);
}

void WindowChoice::widen_for(std::uint64_t distance_ms, Duration now) {
  if (distance_ms <= widened_ms_ / 3) return;
  widened_ms_ = std::max(widened_ms_, 2 * std::min(distance_ms, kLongestDistanceMs));
  needed_at_ = now;
}

}  // namespace steward::client
