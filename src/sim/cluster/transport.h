// The simulator's host of bodies::BodyExchange, between the servers and the links of the Network.
// Each running server has one exchange, which ends with its process or epoch. Machines that have
// the same id, such as twins, share one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "net/bodies/body_exchange.h"
#include "net/frame_codec.h"
#include "sim/attacks/body_attacks.h"
#include "sim/event_queue.h"
#include "steward/cluster_config.h"

namespace steward::sim {

// Frames pass through the real codec, but the links carry a fixed share of their size. The real
// size would make traces depend on the version of the library, and simulated values are mostly
// padding.
struct Compression {
  std::size_t remaining_percent = 100;
  std::set<ServerId> without = {};  // Their files turn it off.
};

class Transport {
 public:
  using Carry = std::function<void(ServerId from, const bodies::Output::Send& send)>;
  using Deliver = std::function<void(ServerId from, ServerId to, const bodies::FramePtr& frame)>;

  // `config` is that of the first epoch. It and `events` outlive the transport.
  Transport(const ClusterConfig& config, EventQueue& events, Carry carry, Deliver deliver);

  void start(ServerId server, const ClusterConfig& config);
  void stop(ServerId server);
  void pause(ServerId server, bool is_paused);

  // The checker must count this server as Byzantine. A machine that replaces it is correct again.
  void attack(ServerId server, BodyAttack attack);
  void end_attack(ServerId server);

  // From now on, frames between sites are compressed.
  void compress(Compression compression);
  // Returns the bytes of this frame that its link does not have to carry.
  std::size_t saved_bytes(ServerId from, ServerId to, const bodies::FramePtr& frame);

  void send(ServerId from, ServerId to, const bodies::FramePtr& frame);
  void arrive(ServerId from, ServerId to, const bodies::FramePtr& frame);

 private:
  struct Host {
    std::unique_ptr<bodies::BodyExchange> exchange;
    std::optional<BodyAttacker> attacker;
    int processes = 0;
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
  Compression compression_;
  std::optional<net::FrameCodec> codec_;  // It is set by compress().
};

}  // namespace steward::sim
