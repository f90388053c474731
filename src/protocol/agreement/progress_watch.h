// When to give up on a leader: it gets nothing done while progress is expected, its new view does
// not come, or it proposes late again and again (docs/protocols/agreement.md#view-changes). Asks
// for three timers and judges by events alone.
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
  // While the timeout is doubled, the ticks of this timer show whether half of it would do.
  static constexpr TimerId kCalmTimer = 4;

  enum class Waiting : std::uint8_t { kNothing, kProgress, kNewView };

  explicit ProgressWatch(const Options& options) : options_(options) {}

  bool enabled() const {
    return options_.view_change_timeout.count() > 0 && options_.quorums.peers > 1;
  }

  Sequence executed() const { return executed_; }  // This is what rearm() has last been told.

  // After each step. The timer starts anew with each view and each executed batch. `leader_due`:
  // progress is expected, and the leader has nothing in flight.
  void rearm(Waiting waiting, View view, Sequence executed, bool leader_due, Actions& actions);

  // This follows rearm() while the view is installed.
  void watch_for_calm(Actions& actions);

  // kTimer fired: is it time for the next view?
  bool expired();
  void late_timer_fired();
  void calm_timer_fired();
  // The timeouts of other peers have expired.
  void count_as_expired() { has_expired_ = true; }
  // Too few peers have shared this one's suspicion, so its next report comes later.
  void reported_in_vain();
  void restart_counts() { vain_reports_ = calm_ticks_ = 0; }  // A view was left or installed.

  // This says whether the cluster version has Feature::kEndingBackOffs. The raise to such a version
  // resets the timeout.
  void end_back_offs(bool does);

  // A proposal came. True when the leader has been late too often.
  bool proposal_came();

  void changing();  // to another view: doubles the timeout, but see Options::host_judges_speed
  // A view: its leader begins with a clean record.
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
  std::uint32_t doublings_to_cap() const;
  Duration timeout(Waiting waiting) const;
  bool is_slow() const;

  Options options_;
  Armed armed_;
  std::uint32_t doublings_ = 0;
  Sequence executed_ = 0;
  Sequence progress_ = 0;  // batches executed since the last doubling or halving
  bool late_armed_ = false;
  bool late_ = false;          // the proposal that is due
  std::uint16_t history_ = 0;  // of the last proposals: a bit for each that came late
  bool has_expired_ = false;   // since the last progress or change

  // The members after this one keep their first values while it is false. It is saved, so that a
  // restored core does not take its next step for the raise.
  bool ends_back_offs_ = false;
  std::uint32_t vain_reports_ = 0;  // These are counted since the last progress or change.
  std::uint32_t calm_ticks_ = 0;
  bool is_tick_armed_ = false;
  bool has_moved_ = false;  // kTimer has begun anew since kCalmTimer did.
};

}  // namespace steward::agreement
