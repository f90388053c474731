// The workload of collections: a writer and a consumer at each site, with the model that judges
// them. All of them share a few keys. It does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>

#include "sim/workloads/queue_consumer.h"

namespace steward::sim {

class CollectionUsers {
 public:
  // With `has_bursts`, they leave much garbage once under load, and again with their last update,
  // which deletes all collections.
  CollectionUsers(const Environment& environment, Random random, bool has_bursts);

  // They ask for as long as the other users of these clients do.
  void add(SiteClients& clients);

  bool are_idle() const { return are_done() && !owes_last_burst_; }
  std::size_t jobs_taken() const { return taken_.size(); }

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
  void begin(Writer& writer);
  void update(Writer& writer);
  void query(Writer& writer);
  void burst(Writer& writer);

  const Environment& env_;
  Random random_;
  bool owes_first_burst_;
  bool owes_last_burst_ = false;
  CollectionCheck check_;
  std::uint64_t jobs_ = 0;
  std::set<Bytes> taken_;
  std::deque<Writer> writers_;
  std::deque<QueueConsumer> consumers_;
};

}  // namespace steward::sim
