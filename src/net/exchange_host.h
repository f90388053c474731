// Private to net/: runs the exchange of bodies (docs/protocols/bodies.md) over a server's links.
// All frames to and from other servers pass through it, on the net thread. Includes Asio.
#pragma once

#include <map>
#include <memory>

#include "net/bodies/body_exchange.h"
#include "net/peer.h"

namespace steward::net {

class ExchangeHost {
 public:
  using Peers = std::map<ServerId, std::unique_ptr<Peer>>;

  // `peers` and `deliver` outlive this object.
  ExchangeHost(asio::io_context& context, const LinksOptions& options, const Peers& peers,
               const Peer::OnFrame& deliver);

  // This takes the place of Peer::send, so the frame's bytes have been reserved.
  void send(Peer& to, FramePtr frame);
  void receive(ServerId from, Bytes frame);

  bodies::PeerFlow flow(ServerId peer) const;

 private:
  void carry_out(bodies::Output output);

  const ServerId self_;
  const Peers& peers_;
  const Peer::OnFrame& deliver_;
  bodies::BodyExchange exchange_;
  std::weak_ptr<const Bytes> last_observed_;  // A broadcast is searched only once.
  asio::steady_timer timer_;
  bool is_tick_pending_ = false;
};

}  // namespace steward::net
