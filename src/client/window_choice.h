// WindowChoice estimates agreed time from believed answers, and gives each write its window
// (docs/protocols/windows.md#choosing-a-window). Durations that name a moment are of the host's
// monotonic clock. It is not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "common/time.h"
#include "wire/write_window.h"

namespace steward::client {

class WindowChoice {
 public:
  // Refusals must go on for so long before the margin grows. Pace replaces a leader that withholds
  // the clock reports sooner.
  static constexpr Duration kPatience = 5s;
  // The estimate and a widened margin each forget what is older than one or two such periods.
  static constexpr Duration kPeriod = 30s;

  // A correct server has reached this agreed time. Returns whether it is later than all before.
  bool observe(UnixMs agreed, Duration now);
  // Returns the window of a write that its client has asked for at that moment.
  wire::WriteWindow window_for(Duration asked_at, Duration least_margin) const;
  // The servers have executed or refused that write at this agreed time.
  void on_answer(const wire::WriteWindow& window, Duration asked_at, UnixMs agreed, Duration now);

  // It is 0 unless a queue or refusals have widened the margin.
  std::uint64_t widened_margin_ms() const { return widened_ms_; }

 private:
  // Refusals and very slow answers that have followed each other.
  struct Series {
    Duration first{0};
    Duration last{0};
    UnixMs agreed = 0;  // at the last
    // One write may have met an outage, so a delay counts only if a later write confirms it.
    std::uint64_t confirmed_ms = 0;
    Duration confirmed_at{0};  // The answer with that delay arrived then.
    std::uint64_t unconfirmed_ms = 0;
    Duration unconfirmed_at{0};
  };

  void follow_queue(Duration asked_at, Duration now);
  void widen_for(std::uint64_t distance_ms, Duration now);

  UnixMs latest_ = 0;
  // The most by which agreed time has led the monotonic clock, in this period and the one before.
  std::optional<std::int64_t> lead_ms_;
  std::optional<std::int64_t> earlier_lead_ms_;
  Duration period_began_{0};
  std::optional<Series> series_;
  std::optional<Duration> answered_at_;
  Duration answers_since_{0};                // They have come without a long gap since then.
  std::optional<Duration> gap_began_;        // This is the last answer before those.
  std::optional<Duration> outage_ended_at_;  // A write had waited long without any answer then.
  std::uint64_t widened_ms_ = 0;
  Duration needed_at_{0};  // A write last needed a good part of the widened margin then.
};

}  // namespace steward::client
