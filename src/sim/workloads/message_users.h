// The workload of permissions and messages: a confined writer, a gateway and a watch at each site,
// with the model that judges them. It does not move.
#pragma once

#include <cstdint>
#include <deque>

#include "sim/workloads/follower_host.h"

namespace steward::sim {

class MessageUsers {
 public:
  MessageUsers(const Environment& environment, Random random, bool has_tiny_log);

  // They ask for as long as the other users of these clients do.
  void add(SiteId site, SiteClients& clients);

  bool are_idle() const;
  std::uint64_t messages_seen() const;

 private:
  const Environment& env_;
  Random random_;
  const bool has_tiny_log_;
  NaiveStore order_;
  std::deque<ConfinedWriter> writers_;
  std::deque<FollowerHost> hosts_;
};

}  // namespace steward::sim
