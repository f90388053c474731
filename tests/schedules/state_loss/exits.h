// Checks that a state has a way out, so that no search is safe only because nobody votes. The
// faults stop, the Byzantine servers fall silent, and all other servers ask until nothing changes.
//
// 1. A server votes without an operator if a quorum of its peers does.
// 2. If a quorum of sites each have a quorum of servers that have lost nothing, then true
//    statements that peers are gone let the cluster order again.
// 3. One readmission then lets all servers vote.
#pragma once

#include <set>
#include <string>
#include <unordered_set>

#include "moves.h"

namespace steward::schedules::state_loss {

class Exits {
 public:
  // Both outlive it. It adds the steps that an operator has had to take to `reached`.
  Exits(Moves& moves, std::set<std::string>& reached) : moves_(moves), reached_(reached) {}

  // Delivers every message among the correct servers until nothing changes.
  void settle(World& world);
  // Throws a Violation.
  void check(World world);

 private:
  void ask_all(World& world, unsigned member);
  void run_sites(World& world);
  void check_recovery(const World& world) const;
  bool has_quorum(Set members) const;

  Moves& moves_;
  std::set<std::string>& reached_;
  std::unordered_set<State> checked_;  // These states are settled.
};

}  // namespace steward::schedules::state_loss
