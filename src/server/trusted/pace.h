// Decides when the leader holds updates back because the executors are behind. It cannot see what
// an update costs, and would otherwise let one client queue seconds of work before all others
// (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include <optional>

#include "common/ids.h"
#include "server/step/timer.h"

namespace steward::trusted {

class Pace {
 public:
  static constexpr Sequence kMostLag = 8;  // batches
  // Executors that make no progress for so long have failed, and the site has to stall.
  static constexpr Duration kPatience{1'000'000};

  // `box` outlives it.
  explicit Pace(step::Outbox& box) : timer_(step::TimerClass::kPace, box) {}

  // `executed` is what a correct executor has reached, if that is known.
  bool holds_back(Sequence ordered, std::optional<Sequence> executed);
  void on_timer() { timer_.on_fired(); }

 private:
  step::Timer timer_;
  std::optional<Sequence> waited_at_;  // the executors' position when the timer was set
};

}  // namespace steward::trusted
