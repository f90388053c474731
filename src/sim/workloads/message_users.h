// The workload of permissions and messages: a confined writer, a publisher, two subscribers and a
// watch at each site, with the model that judges them. It does not move.
#pragma once

#include <cstdint>
#include <deque>

#include "sim/gateways/hasty_publisher.h"
#include "sim/gateways/redis_subscriber.h"
#include "sim/workloads/follower_host.h"

namespace steward::sim {

class MessageUsers {
 public:
  MessageUsers(const Environment& environment, Random random, bool has_tiny_log);

  // They ask for as long as the other users of that site do.
  void add(SiteId site, GatewayProcess& gateway);

  bool are_idle() const;
  std::uint64_t messages_seen() const;

 private:
  const Environment& env_;
  Random random_;
  const bool has_tiny_log_;
  NaiveStore order_;
  std::deque<ConfinedWriter> writers_;
  std::deque<FollowerHost> hosts_;
  std::deque<RedisSubscriber> subscribers_;
  std::deque<HastyPublisher> publishers_;
};

}  // namespace steward::sim
