#include "sim/cluster/transport.h"

#include "common/check.h"
#include "common/probe.h"
#include "wire/windows.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMaxUnreadFrames = 4096;  // The sockets of a paused machine hold no more.

}  // namespace

Transport::Transport(const ClusterConfig& config, EventQueue& events, Carry carry, Deliver deliver)
    : config_(config), events_(events), carry_(std::move(carry)), deliver_(std::move(deliver)) {}

void Transport::start(ServerId server, const ClusterConfig& config) {
  Host& host = hosts_[server];
  if (++host.processes > 1) pause(server, false);
  if (config.sites.size() == 1 || config.sites[server.site].is_executor(server.server)) return;
  host.exchange = std::make_unique<bodies::BodyExchange>(
      server, bodies::Options{wire::link_buffer_bytes(config), 2 * longest_latency(config)});
}

void Transport::stop(ServerId server) {
  Host& host = hosts_[server];
  host.is_paused = false;
  host.unread.clear();
  if (--host.processes == 0) host.exchange.reset();
}

void Transport::pause(ServerId server, bool is_paused) {
  Host& host = hosts_[server];
  // The pause of one machine must not stop another that has the same id.
  host.is_paused = is_paused && host.processes == 1;
  for (const auto& [from, frame] : std::exchange(host.unread, {})) arrive(from, server, frame);
}

void Transport::attack(ServerId server, BodyAttack attack) {
  std::vector<ServerId> victims;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    // Within its own site, a request is a false claim.
    if (site == server.site && attack != BodyAttack::kFloodsRequests) continue;
    for (ServerIndex i = 0; i < config_.sites[site].servers.size(); ++i) {
      if (ServerId{site, i} != server) victims.push_back({site, i});
    }
  }
  hosts_[server].attacker.emplace(attack, std::move(victims));
}

void Transport::end_attack(ServerId server) { hosts_[server].attacker.reset(); }

void Transport::compress(Compression compression) {
  compression_ = std::move(compression);
  codec_.emplace();
}

std::size_t Transport::saved_bytes(ServerId from, ServerId to, const bodies::FramePtr& frame) {
  if (!codec_ || from.site == to.site || frame->size() < net::kLeastCompressedBytes ||
      compression_.without.contains(from) || compression_.without.contains(to)) {
    return 0;
  }
  if (const auto compressed = codec_->compress(frame); compressed != frame) {
    STEWARD_CHECK(codec_->expand(*compressed) == *frame);
    probe<"frame between sites compressed">();
  }
  return frame->size() * (100 - compression_.remaining_percent) / 100;
}

void Transport::send(ServerId from, ServerId to, const bodies::FramePtr& frame) {
  if (frame->size() < bodies::kLeastBodyBytes || !hosts_[from].exchange) {
    return carry_(from, {to, frame});
  }
  bodies::Output output;
  if (from.site != to.site) {
    hosts_[from].exchange->send(events_.now(), to, frame, output);
  } else {
    carry_(from, {to, frame});
    hosts_[from].exchange->observe(events_.now(), from, *frame, output);
  }
  perform(from, std::move(output));
}

void Transport::arrive(ServerId from, ServerId to, const bodies::FramePtr& frame) {
  const bool is_envelope = !bodies::is_exchange_frame(*frame);
  if (is_envelope && frame->size() < bodies::kLeastBodyBytes) return deliver_(from, to, frame);
  Host& host = hosts_[to];
  if (host.exchange && host.is_paused) {
    if (host.unread.size() < kMaxUnreadFrames) host.unread.emplace_back(from, frame);
    return;
  }
  if (is_envelope) deliver_(from, to, frame);
  if (!host.exchange) return;
  provoke(to, from, *frame);
  bodies::Output output;
  if (is_envelope) {
    host.exchange->observe(events_.now(), from, *frame, output);
  } else {
    host.exchange->receive(events_.now(), from, *frame, output);
  }
  perform(to, std::move(output));
}

void Transport::provoke(ServerId server, ServerId from, BytesView frame) {
  std::optional<BodyAttacker>& attacker = hosts_[server].attacker;
  if (!attacker) return;
  for (const BodyAttacker::Send& lie : attacker->react(from, frame)) {
    events_.after(lie.delay, [this, server, lie] { carry_(server, {lie.to, lie.frame}); });
  }
}

void Transport::perform(ServerId server, bodies::Output output) {
  Host& host = hosts_[server];
  if (!host.has_timer && host.exchange->needs_ticks()) {
    host.has_timer = true;
    events_.after(bodies::BodyExchange::kTick, [this, server] { tick(server); });
  }
  for (bodies::Output::Send& send : output.sends) {
    if (host.attacker) send.frame = host.attacker->replace(std::move(send.frame));
    if (!send.frame) continue;
    if (send.to != server) {
      carry_(server, send);
      continue;
    }
    for (const auto& [id, peer] : hosts_) {
      if (id.site == server.site && id != server && peer.exchange) carry_(server, {id, send.frame});
    }
  }
  for (bodies::Output::Delivery& delivery : output.deliveries) {
    deliver_(delivery.from, server, std::make_shared<const Bytes>(std::move(delivery.frame)));
  }
}

void Transport::tick(ServerId server) {
  Host& host = hosts_[server];
  host.has_timer = false;
  if (!host.exchange) return;
  bodies::Output output;
  if (!host.is_paused) host.exchange->tick(events_.now(), output);
  host.exchange->check_invariants();
  perform(server, std::move(output));
}

}  // namespace steward::sim
