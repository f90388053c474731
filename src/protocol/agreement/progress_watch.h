// When to give up on a leader: it gets nothing done while progress is expected, its new view does
// not come, or it proposes late again and again (docs/protocols/agreement.md#view-changes). Asks
// for two timers and judges by events alone.
//
// Not thread-safe. Does nothing where view changes are switched off.
#pragma once

#include <optional>

#include "protocol/agreement/core.h"
#include "protocol/agreement/reader.h"

namespace steward::agreement {

class ProgressWatch {
 public:
  static constexpr TimerId kTimer = 2;
  static constexpr TimerId kLateTimer = 3;

  enum class Waiting : std::uint8_t { kNothing, kProgress, kNewView };

  explicit ProgressWatch(const Options& options) : options_(options) {}

  bool enabled() const {
    return options_.view_change_timeout.count() > 0 && options_.quorums.peers > 1;
  }

  // After each step. The timer starts anew with each view and each executed batch. `leader_due`:
  // progress is expected, and the leader has nothing in flight.
  void rearm(Waiting waiting, View view, Sequence executed, bool leader_due, Actions& actions);

  // kTimer fired: is it time for the next view?
  bool expired();
  void late_timer_fired();

  // No proposal counts as late any more, and only an expiry doubles the timeout.
  void leave_speed_to_host();

  // A proposal came. True when the leader has been late too often.
  bool proposal_came();

  void changing();  // to another view: doubles the timeout, but see Options::has_terms
  // A view: its leader begins with a clean record, and with more time after a slow one.
  void installed();

  void encode(Bytes& out) const;
  void decode(Reader& in);

 private:
  struct Armed {
    Waiting waiting = Waiting::kNothing;
    View view = 0;
    Sequence executed = 0;
    bool operator==(const Armed&) const = default;
  };

  void note_progress(Sequence executed);
  Duration timeout(Waiting waiting) const;
  Duration lateness() const;
  bool is_slow() const;

  Options options_;
  Armed armed_;
  std::uint32_t doublings_ = 0;
  Sequence executed_ = 0;
  Sequence progress_ = 0;  // batches executed since the last doubling or halving
  bool times_proposals_ = true;
  bool late_armed_ = false;
  bool late_ = false;          // the proposal that is due
  std::uint16_t history_ = 0;  // of the last proposals: a bit for each that came late
  // Where lateness adapts, which is never where it is part of a replicated state.
  std::uint32_t late_doublings_ = 0;
  std::uint32_t on_time_ = 0;  // proposals, one after the other
  bool has_expired_ = false;   // since the last progress or change; it matters only with terms
};

}  // namespace steward::agreement
