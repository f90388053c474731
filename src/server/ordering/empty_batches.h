// Decides when an idle site has to order an empty batch, because a server waits for a sequence
// number (awaited.h). A follower gives the leader more time, and then tells of the wait, since the
// leader may not have been asked. Not thread-safe.
#pragma once

#include "server/ordering/awaited.h"
#include "server/step/timer.h"

namespace steward::ordering {

class EmptyBatches {
 public:
  struct Options {
    Awaited::Options awaited;
    Duration follower_delay{0};  // also the time between a follower's reminders
    Duration leader_repeat{0};
    // If true, a follower reminds only the leader, and expects a batch from the second time on.
    // Otherwise it reminds the whole site, so that the others can replace the leader.
    bool reminds_only_leader = false;
  };
  struct Position {
    bool takes_part = false;  // this server votes, in a site that can order the batch
    ServerId leader;
    Sequence ordered = 0;
  };

  // `box` outlives this object.
  EmptyBatches(const Options& options, step::Outbox& box)
      : options_(options),
        box_(box),
        awaited_(options.awaited),
        timer_(step::TimerClass::kIdle, box) {}

  // As Awaited::ask.
  void ask(ServerId from, Sequence sequence, Sequence stable, Sequence ordered,
           bool heard = false) {
    awaited_.ask(from, sequence, stable, ordered, heard);
  }
  void finish_step(const Position& now);
  void on_timer(const Position& now);  // TimerClass::kIdle

  bool is_due() const { return is_due_; }
  void on_proposed() { is_due_ = false; }
  void check_invariants() const;

 private:
  const Options options_;
  step::Outbox& box_;
  Awaited awaited_;
  step::Timer timer_;
  Sequence idle_at_ = 0;  // what was ordered when the timer started
  bool is_due_ = false;
  bool has_reminded_ = false;
};

}  // namespace steward::ordering
