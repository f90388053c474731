// The workload of collections: a writer, two workers, two consumers of a stream and a crew at each
// site, with the model that judges them. All but the crews share a few keys. It does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "sim/gateways/queue_worker.h"
#include "sim/gateways/stream_consumer.h"
#include "sim/gateways/worker_crew.h"
#include "sim/workloads/collection_commands.h"
#include "sim/workloads/history_users.h"

namespace steward::sim {

class CollectionUsers {
 public:
  // With `has_bursts`, they leave much garbage once under load, and again with their last update,
  // which deletes all collections. They then also remove one long range of a sorted set.
  // With `has_history`, HistoryUsers join them.
  CollectionUsers(const Environment& environment, Random random, bool has_bursts, bool has_history);

  // They ask for as long as the other users of its site do.
  void add(GatewayProcess& gateway);

  bool are_idle() const { return are_done() && !owes_last_burst_; }
  std::size_t jobs_taken() const { return check_.jobs().jobs_received(); }

 private:
  struct Writer {
    CollectionSite site;
    bool has_begun = false;
    bool is_waiting = false;
  };

  bool are_writers_quiet() const;
  bool are_done() const;
  void pause(Writer& writer);
  void act(Writer& writer);
  void send_in_turn(Writer& writer, const Transactions& transactions);
  void begin(Writer& writer);
  void update(Writer& writer);
  void query(Writer& writer);
  void set_or_ask_work_factor(Writer& writer);
  void burst(Writer& writer);

  const Environment& env_;
  Random random_;
  bool owes_first_burst_;
  bool owes_late_cleanup_;
  bool owes_last_burst_ = false;
  CollectionCheck check_;
  std::uint64_t jobs_ = 0;
  std::deque<Writer> writers_;
  std::deque<QueueWorker> workers_;
  std::deque<StreamConsumer> consumers_;
  std::deque<WorkerCrew> crews_;
  std::optional<HistoryUsers> history_users_;
};

}  // namespace steward::sim
