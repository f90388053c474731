// The simulator's host of bodies::BodyExchange, between the servers and the links of the Network.
// Each running server has one exchange, which ends with its process or epoch. Machines that have
// the same id, such as twins, share one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "net/bodies/body_exchange.h"
#include "sim/attacks/body_attacks.h"
#include "sim/event_queue.h"
#include "steward/cluster_config.h"

namespace steward::sim {

class Transport {
 public:
  using Carry = std::function<void(ServerId from, const bodies::Output::Send& send)>;
  using Deliver = std::function<void(ServerId from, ServerId to, const bodies::FramePtr& frame)>;

  // `config` is that of the first epoch. It and `events` outlive the transport.
  Transport(const ClusterConfig& config, EventQueue& events, Carry carry, Deliver deliver);

  void start(ServerId server, const ClusterConfig& config);
  void stop(ServerId server);
  void pause(ServerId server, bool is_paused);

  // From now on this server neither makes nor takes offers.
  void run_older_program(ServerId server);
  // The checker must count this server as Byzantine. A machine that replaces it is correct again.
  void attack(ServerId server, BodyAttack attack);
  void end_attack(ServerId server);

  void send(ServerId from, ServerId to, const bodies::FramePtr& frame);
  void arrive(ServerId from, ServerId to, const bodies::FramePtr& frame);

 private:
  struct Host {
    std::unique_ptr<bodies::BodyExchange> exchange;
    std::optional<BodyAttacker> attacker;
    int processes = 0;
    bool is_older = false;
    bool is_paused = false;
    bool has_timer = false;
    std::vector<std::pair<ServerId, bodies::FramePtr>> unread;  // while it is paused
  };

  void perform(ServerId server, bodies::Output output);
  void tick(ServerId server);
  void provoke(ServerId server, ServerId from, BytesView frame);

  const ClusterConfig& config_;
  EventQueue& events_;
  const Carry carry_;
  const Deliver deliver_;
  std::map<ServerId, Host> hosts_;
};

}  // namespace steward::sim
