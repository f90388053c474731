// Holds the state at positions that operators name, and gives it to them part by part
// (docs/protocols/storage.md#snapshots-for-backups). Nothing of it is replicated or stored. Not
// thread-safe.
#pragma once

#include <deque>
#include <map>

#include "server/state/execution.h"
#include "server/step/outbox.h"

namespace steward::state {

class SnapshotHolder {
 public:
  static constexpr std::size_t kMost = 4;  // states, and requests that wait for one
  static constexpr Duration kTick = 60s;
  static constexpr std::uint32_t kIdleTicks = 5;  // after which either is dropped

  // Both outlive it.
  SnapshotHolder(Execution& execution, step::Outbox& box) : execution_(execution), box_(box) {}

  // The host signs the replies that have a digest.
  void on_request(step::ConnectionId connection, const wire::SnapshotRequest& request);
  // Answers the requests whose position has been reached.
  void finish_step();
  void on_timer();  // TimerClass::kHold

 private:
  struct Held {
    Pages pages;
    std::uint64_t used = 0;  // a higher number is more recent
    std::uint32_t idle = 0;  // in ticks
  };
  struct Waiting {
    step::ConnectionId connection = 0;
    std::uint64_t id = 0;
    Sequence sequence = 0;
    std::uint32_t idle = 0;
  };

  void give(step::ConnectionId connection, const wire::SnapshotRequest& request);
  void hold(const Waiting& request, Sequence sequence, Pages pages);
  void send(step::ConnectionId connection, wire::SnapshotReply reply);
  void follow_changes();

  Execution& execution_;
  step::Outbox& box_;
  std::map<Sequence, Held> held_;
  std::deque<Waiting> waiting_;
  std::uint64_t uses_ = 0;
  bool is_ticking_ = false;
};

}  // namespace steward::state
