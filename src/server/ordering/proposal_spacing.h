// ProposalSpacing spreads the leader site's proposals over the time that one of them needs to be
// committed, so that a burst does not close the wide window
// (docs/protocols/sites.md#when-a-batch-begins). Both architectures use it.
//
// Each server runs it on its own clock. It is not replicated state, and is not thread-safe.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include "common/ids.h"
#include "common/time.h"
#include "server/step/outbox.h"
#include "server/step/timer.h"
#include "steward/cluster_config.h"

namespace steward::ordering {

class ProposalSpacing {
 public:
  struct Position {
    bool leads = false;  // The proposals are those of this server or its site.
    Sequence proposed = 0;
    Sequence committed = 0;
  };

  // Both references outlive this object.
  ProposalSpacing(const ClusterConfig& config, step::Outbox& box)
      : config_(config), box_(box), timer_(step::TimerClass::kSpacing, box) {}

  // The owner calls this in each step, before it proposes.
  void follow(const Position& now);
  // Returns whether updates have to wait. A timer then gives the owner another step.
  bool postpones();
  void on_timer() { timer_.on_fired(); }

  // A correct leader postpones an update by at most this time.
  Duration pause() const { return pause_; }
  // Returns the pause of a leader whose proposals need this time to be committed.
  Duration pause_for(Duration round_trip) const;

 private:
  void add_round_trip(Duration time);

  const ClusterConfig& config_;
  step::Outbox& box_;
  step::Timer timer_;
  Sequence proposed_ = 0;
  std::optional<std::pair<Sequence, Duration>> timed_;  // This proposal was made then.
  std::deque<Duration> round_trips_;
  Duration pause_{0};
  Duration next_proposal_{0};
  std::optional<Duration> waits_until_;  // Updates have begun to wait for this time.
};

}  // namespace steward::ordering
