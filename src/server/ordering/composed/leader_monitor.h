// Times each queue of events that waits to be ordered, and tells the whole site of those that wait
// long (docs/protocols/agreement.md#view-changes). During the site restart handshake, in which
// LeaderPace judges nobody, it also notices a leader that passes over a queue. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "protocol/agreement/core.h"
#include "protocol/site/event_queue.h"
#include "server/ordering/composed/shown_events.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/transit.h"
#include "server/step/timer.h"

namespace steward::ordering {

class LeaderMonitor {
 public:
  // All references outlive this object.
  LeaderMonitor(const EpochConfig& epoch, const site::EventQueue& queue, const Transit& transit,
                ShownEvents& shown, step::Outbox& box);

  // The period of the timer. It is short, because a server that is told of waiting work suspects
  // the leader that much later than one that knew of it from the beginning.
  Duration tick() const { return epoch_.cluster.timeouts.view_change / 32; }

  // Starts the timer if something waits. `holds_back` says whether the leader's window does.
  void finish_step(bool holds_back);
  // Returns true if this server has to suspect the leader. `extra_delay` is that of slow links, and
  // the server suspects nobody unless it `judges`.
  [[nodiscard]] bool on_timer(const agreement::Progress& now, Duration extra_delay,
                              bool judges);  // TimerClass::kWatch
  // Gives the new leader all that waits here, and begins all times anew.
  void on_new_view(ServerIndex leader);
  void check_invariants() const;

 private:
  struct Watched {
    Duration age{0};
    Sequence committed = 0;          // when it began to wait
    std::optional<Duration> shared;  // its age when the site was last told
  };

  bool should_share(const site::EventQueue::Waiting& waiting, const Watched& watched,
                    Sequence committed, Duration extra_delay) const;
  void share_with_site(const std::set<std::uint64_t>& stamps);

  const EpochConfig& epoch_;
  const site::EventQueue& queue_;
  const Transit& transit_;
  ShownEvents& shown_;
  step::Outbox& box_;
  step::Timer timer_;
  std::map<std::uint64_t, Watched> watched_;  // by the stamps of the queues
};

}  // namespace steward::ordering
