#include "server/runtime/telemetry.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "common/log.h"
#include "common/wall_clock.h"
#include "server/runtime/build_description.h"
#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

constexpr std::chrono::seconds kLookInterval{1};

std::uint64_t resident_bytes() {
  std::ifstream pages("/proc/self/statm");
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  pages >> total >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

void add_load(const net::LinkLoad& measured, const bodies::PeerFlow& flow, wire::PeerStatus& peer) {
  wire::PeerLoad& load = *peer.mutable_load();
  load.set_round_trip_us(static_cast<std::uint64_t>(measured.round_trip.count()));
  load.set_network_queue_us(static_cast<std::uint64_t>(measured.network_queue.count()));
  load.set_own_queue_us(static_cast<std::uint64_t>(measured.own_queue.count()));
  load.set_backlog_percent(measured.backlog_percent);
  load.set_full_percent(measured.full_percent);
  load.set_sent_bytes_per_s(measured.sent_bytes_per_s);
  load.set_received_bytes_per_s(measured.received_bytes_per_s);
  wire::PeerBodies& exchanged = *peer.mutable_bodies();
  exchanged.set_delay_us(static_cast<std::uint64_t>(flow.delay.count()));
  exchanged.set_awaited_bytes(flow.awaited_bytes);
  exchanged.set_offered_bytes(flow.offered_bytes);
  exchanged.set_served_bytes(flow.served_bytes);
  exchanged.set_dropped_frames(flow.dropped_frames);
}

void add_peers(const net::LinksStats& links, wire::StatusReply& reply) {
  for (const net::PeerStats& stats : links.peers) {
    wire::PeerStatus* peer = reply.add_peers();
    peer->set_site(stats.id.site);
    peer->set_server(stats.id.server);
    peer->set_connected(stats.connected && !stats.cut);
    peer->set_bytes_in(stats.bytes_in);
    peer->set_bytes_out(stats.bytes_out);
    peer->set_queue_bytes(stats.queued_bytes);
    peer->set_hears(stats.hears);
    peer->set_silence_us(static_cast<std::uint64_t>(stats.silence.count()));
    peer->set_twin(stats.twin);
    for (const std::string& name : stats.differs) peer->add_differs(name);
    if (stats.load) add_load(*stats.load, stats.flow, *peer);
  }
}

void add_store_loss(const storage::LossRecord::Summary& summary, wire::StatusReply& reply) {
  if (summary.times == 0) return;
  wire::StoreLoss& loss = *reply.mutable_store_loss();
  loss.mutable_files()->Assign(summary.files.begin(), summary.files.end());
  loss.set_times(summary.times);
  loss.set_since_us(
      static_cast<std::uint64_t>((Telemetry::Clock::now() - summary.noticed_at) / 1us));
  loss.set_is_repaired(summary.is_repaired);
}

void add_compression(const net::LinksStats& links, wire::StatusReply& reply) {
  net::CompressionStats sum;
  for (const net::PeerStats& peer : links.peers) {
    sum.examined_bytes += peer.compression.examined_bytes;
    sum.saved_bytes += peer.compression.saved_bytes;
    sum.rejected_frames += peer.compression.rejected_frames;
  }
  wire::add_counter(reply, counters::kCompressionExamined, sum.examined_bytes);
  wire::add_counter(reply, counters::kCompressionSaved, sum.saved_bytes);
  wire::add_counter(reply, counters::kCompressionRejected, sum.rejected_frames);
}

// A faulty peer can delay its answers, so a site's figure is the median of its servers.
void add_round_trips(const net::LinksStats& links, wire::StatusReply& reply) {
  std::map<SiteId, std::vector<Duration>> by_site;
  for (const net::PeerStats& peer : links.peers) {
    if (peer.hears && peer.round_trip > Duration(0))
      by_site[peer.id.site].push_back(peer.round_trip);
  }
  for (auto& [site, times] : by_site) {
    std::ranges::sort(times);
    wire::add_counter(reply, fmt::format("{}.{}", counters::kRoundTrip.status_key, site),
                      static_cast<std::uint64_t>(times[times.size() / 2].count()));
  }
}

}  // namespace

Telemetry::Telemetry(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                     Clock::time_point start, std::shared_ptr<Lasting> lasting)
    : lasting_(lasting ? std::move(lasting)
                       : std::make_shared<Lasting>([](std::string_view) { return false; })),
      chronicle_(config, keys, lasting_->is_in_quarantine),
      standstill_(start),
      window_(config) {
  lasting_->totals.begin_run();
  latency_.forget_unfinished();
}

// The age of the last scrub follows from the total number of passes.
void Telemetry::add_earlier_runs(wire::StatusReply& status, Clock::time_point now) {
  lasting_->totals.add_to(status);
  lasting_->scrub_clock.look(status, now);
}

void Telemetry::reject(const metrics::Counter& frames, const std::string& reason,
                       std::optional<ServerId> from) {
  bool is_first = false;
  {
    const std::lock_guard lock(mutex_);
    is_first = ++rejections_[{frames.status_key, reason}] == 1;
  }
  if (is_first) {
    log::warning("refused a {}{}: {} (further ones are only counted)", frames.status_key,
                 from ? " from " + chronicle_.label(*from) : "", reason);
  }
}

bool Telemetry::is_look_due(Clock::time_point now) const {
  return now - last_look_ >= kLookInterval;
}

void Telemetry::look(wire::StatusReply status, const net::LinksStats& links,
                     Clock::time_point now) {
  last_look_ = now;
  standstill_.look(status, now);
  recovery_.look(status, now);
  window_.look(status, std::chrono::duration_cast<Duration>(now.time_since_epoch()));
  lasting_->is_in_quarantine = status.has_quarantine();
  add_peers(links, status);
  for (const std::string& line : chronicle_.look(status, recovery_.not_voting())) {
    log::info("{}", line);
  }
  for (const std::string& line : chronicle_.new_replacements(status)) log::warning("{}", line);
  for (const std::string& line : chronicle_.new_evidence(status)) log::warning("{}", line);
  add_earlier_runs(status, now);
}

void Telemetry::add_process_status(wire::StatusReply& reply, const net::LinksStats& links) const {
  add_store_loss(lasting_->losses->summary(), reply);
  add_peers(links, reply);
  reply.mutable_refused_clients()->Assign(links.refused_clients.begin(),
                                          links.refused_clients.end());
  reply.set_resident_bytes(resident_bytes());
  reply.set_release(STEWARD_VERSION);
  reply.set_build(build_description());
}

void Telemetry::add_status(wire::StatusReply& reply, const net::LinksStats& links, const Load& load,
                           Clock::time_point now) {
  standstill_.look(reply, now);
  standstill_.fill(reply);
  recovery_.look(reply, now);
  recovery_.fill(reply);
  add_process_status(reply, links);
  add_round_trips(links, reply);
  add_compression(links, reply);
  window_.fill(reply);
  if (reply.has_clock()) reply.mutable_clock()->set_own_ms(wall_clock());
  latency_.fill(reply);
  std::uint64_t dropped = 0;
  for (const net::PeerStats& stats : links.peers) dropped += stats.dropped_frames;
  wire::add_counter(reply, counters::kFromServers, load.bytes_from_servers);
  wire::add_counter(reply, counters::kFromClients, load.bytes_from_clients);
  wire::add_counter(reply, counters::kClientBuffers, links.client_bytes_held);
  wire::add_counter(reply, counters::kThrottles, load.throttles);
  wire::add_counter(reply, counters::kClients, links.clients);
  wire::add_counter(reply, counters::kRefusedConnections, links.refused_connections);
  wire::add_counter(reply, counters::kDroppedFrames, dropped);
  wire::add_counter(reply, counters::kTwinsFound, links.twins);
  wire::add_counter(reply, counters::kTwinNotices, links.twin_notices);
  const std::lock_guard lock(mutex_);
  for (const auto& [key, value] : rejections_) {
    wire::add_counter(reply, fmt::format("rejected.{}: {}", key.first, key.second), value);
  }
  add_earlier_runs(reply, now);
}

}  // namespace steward::runtime
