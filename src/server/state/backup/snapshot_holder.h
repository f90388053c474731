// Holds the state at positions that operators name, and gives it to them part by part
// (docs/protocols/storage.md#snapshots-for-backups). Nothing of it is replicated or stored. Not
// thread-safe.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "server/state/execution.h"
#include "server/step/outbox.h"

namespace steward::state {

class SnapshotHolder {
 public:
  static constexpr std::size_t kMost = 4;  // states, and requests that wait for one
  static constexpr Duration kTick = 60s;
  static constexpr std::uint32_t kIdleTicks = 5;  // after which either is dropped
  static constexpr std::uint32_t kTicksOfConsent = 60;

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
    std::set<Bytes> clients = {};
    std::set<Bytes> with_consent = {};  // These may fetch it, whatever their rules say.
    std::uint64_t used = 0;             // a higher number is more recent
    std::uint32_t idle = 0;             // in ticks
  };
  struct Waiting {
    step::ConnectionId connection = 0;
    std::uint64_t id = 0;
    Sequence sequence = 0;
    Bytes client = {};
    std::uint32_t idle = 0;
  };

  void take_consent(step::ConnectionId connection, const wire::SnapshotRequest& request);
  bool has_consent(const Bytes& client) const;
  void make_room();
  void give(step::ConnectionId connection, const wire::SnapshotRequest& request);
  void hold(const Waiting& request, Sequence sequence, Pages pages);
  void send(step::ConnectionId connection, wire::SnapshotReply reply);
  void follow_changes();

  Execution& execution_;
  step::Outbox& box_;
  std::map<Sequence, Held> held_;
  std::deque<Waiting> waiting_;
  // For each operator, the others who agree that it takes snapshots, with the age of that in ticks.
  std::map<Bytes, std::map<Bytes, std::uint32_t>> consents_;
  std::uint64_t uses_ = 0;
  bool is_ticking_ = false;
};

}  // namespace steward::state
