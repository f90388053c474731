#include "net/exchange_host.h"

#include <utility>

#include "wire/windows.h"

namespace steward::net {
namespace {

// A peer that asks and does not read could otherwise fill its queue with tiny answers, which take
// many times their size in memory.
constexpr std::size_t kMaxQueuedFrames = 1 << 16;

Duration exchange_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

void send_of_exchange(Peer& peer, const bodies::Output::Send& send) {
  if (peer.queued_frames() >= kMaxQueuedFrames) return peer.count_dropped();
  if (peer.reserve(send.frame->size())) peer.send(send.frame, send.stays_behind);
}

}  // namespace

ExchangeHost::ExchangeHost(asio::io_context& context, const LinksOptions& options,
                           const Peers& peers, const Peer::OnFrame& deliver)
    : self_(options.self),
      peers_(peers),
      deliver_(deliver),
      exchange_(self_, {.buffer_bytes = wire::link_buffer_bytes(options.config),
                        .stated_round_trip = 2 * longest_latency(options.config)}),
      timer_(context) {}

void ExchangeHost::send(Peer& to, FramePtr frame) {
  if (frame->size() < bodies::kLeastBodyBytes) return to.send(std::move(frame));
  bodies::Output output;
  if (to.id().site != self_.site && to.exchanges_bodies() && to.can_ask()) {
    to.release(frame->size());
    exchange_.send(exchange_time(), to.id(), std::move(frame), output);
  } else {
    if (last_observed_.lock() != frame) exchange_.observe(exchange_time(), self_, *frame, output);
    last_observed_ = frame;
    to.send(std::move(frame));
  }
  carry_out(std::move(output));
}

void ExchangeHost::receive(ServerId from, Bytes frame) {
  bodies::Output output;
  if (bodies::is_exchange_frame(frame)) {
    if (from.site == self_.site && !peers_.at(from)->exchanges_bodies()) return;
    exchange_.receive(exchange_time(), from, frame, output);
  } else {
    if (frame.size() < bodies::kLeastBodyBytes) return deliver_(from, std::move(frame));
    exchange_.observe(exchange_time(), from, frame, output);
    deliver_(from, std::move(frame));
  }
  carry_out(std::move(output));
}

bodies::PeerFlow ExchangeHost::flow(ServerId peer) const {
  return exchange_.flow(exchange_time(), peer);
}

void ExchangeHost::carry_out(bodies::Output output) {
  for (const auto& one : output.sends) {
    if (one.to != self_) {
      send_of_exchange(*peers_.at(one.to), one);
      continue;
    }
    for (const auto& [id, peer] : peers_) {
      if (id.site == self_.site && peer->exchanges_bodies()) send_of_exchange(*peer, one);
    }
  }
  for (auto& one : output.deliveries) deliver_(one.from, std::move(one.frame));
  if (!exchange_.needs_ticks() || std::exchange(is_tick_pending_, true)) return;
  timer_.expires_after(bodies::BodyExchange::kTick);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    is_tick_pending_ = false;
    bodies::Output due;
    exchange_.tick(exchange_time(), due);
    carry_out(std::move(due));
  });
}

}  // namespace steward::net
