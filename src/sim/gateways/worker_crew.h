// Now and then, several workers wait in a known order for a fresh key, which then gets a burst of
// jobs. It is a violation if a job passes over an older waiter, or if the remaining waiters cause a
// herd of empty pops. An error ends the round without a verdict. It does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "sim/gateways/scripted_connection.h"
#include "sim/workloads/collection_site.h"

namespace steward::sim {

class WorkerCrew {
 public:
  WorkerCrew(GatewayProcess& process, std::string name, Random random, const CollectionSite& site);

  bool is_idle() const { return workers_.empty() && open_requests_ == 0; }

 private:
  void beat();
  void line_up();
  void push_jobs();
  void judge();
  void end_round();
  void order(const CommandWords& command);

  GatewayProcess& process_;
  const std::string name_;
  Random random_;
  const CollectionSite site_;
  std::uint64_t rounds_ = 0;
  Bytes key_;
  std::deque<ScriptedConnection> workers_;  // the oldest first
  std::size_t jobs_ = 0;                    // It is 0 until all workers wait.
  bool knew_rules_ = false;                 // whether the gateway did when the workers lined up
  int open_requests_ = 0;
};

}  // namespace steward::sim
