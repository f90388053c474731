// A user with two connections to a gateway. It joins and leaves a fresh channel on one, and each
// time publishes on the other without awaiting the confirmation. It is a violation unless it
// receives exactly the first message. An error ends the round without a verdict. It does not move.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sim/gateways/scripted_connection.h"
#include "sim/workloads/confined_writer.h"

namespace steward::sim {

class HastyPublisher {
 public:
  HastyPublisher(GatewayProcess& process, SiteId id, Random random, MessageSite site);

 private:
  void beat();
  void join();
  void leave();
  void judge();
  void end_round();

  GatewayProcess& process_;
  const SiteId id_;
  Random random_;
  const MessageSite site_;
  std::uint64_t rounds_ = 0;
  std::string channel_;
  std::unique_ptr<ScriptedConnection> listener_;  // Both are null between the rounds.
  std::unique_ptr<ScriptedConnection> publisher_;
  bool is_leaving_ = false;
};

}  // namespace steward::sim
