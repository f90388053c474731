// LeaderSilence measures for how long the local leader has said nothing, although it was asked and
// a quorum answers (docs/protocols/lead.md#a-server-or-site-is-lost). A machine that loses its
// power closes no connection, and its followers may know of no work that it owes. It is not
// thread-safe.
#pragma once

#include <optional>

#include "server/ordering/pace/beats.h"
#include "server/step/timer.h"

namespace steward::ordering {

class LeaderSilence {
 public:
  // Together with a budget and a write, it stays well below the timeouts of client libraries.
  static constexpr Duration kAskAfter = 750ms;
  static constexpr Duration kAskEvery = 250ms;

  // Both references outlive this object.
  LeaderSilence(Beats& beats, step::Outbox& box)
      : beats_(beats), box_(box), timer_(step::TimerClass::kLeaderSilence, box) {}

  // Call it at the end of each step. A server that leads, or may not vote, has no `leader`.
  void follow(std::optional<ServerId> leader, bool is_busy);
  void on_heard(ServerId from);
  void on_timer();  // TimerClass::kLeaderSilence

  // It counts from the first unanswered echo, because the leader may merely have been idle before.
  Duration length() const { return looked_at_ - asked_at_.value_or(looked_at_); }

 private:
  void begin_anew();
  void look_after(Duration pause);

  Beats& beats_;
  step::Outbox& box_;
  step::Timer timer_;
  std::optional<ServerId> leader_;
  Duration heard_at_{0};
  std::optional<Duration> asked_at_;
  Duration looked_at_{0};
  Duration look_is_due_{0};
};

}  // namespace steward::ordering
