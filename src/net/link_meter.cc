#include "net/link_meter.h"

#include <algorithm>
#include <vector>

#include "wire/link_load.h"

namespace steward::net {
namespace {

using Reading = LinkMeter::Reading;

// A connection with less than a few packets in a queue suffers from it, but does not cause it.
constexpr std::uint64_t kLeastShareOfQueueBytes = 4 << 10;

std::uint64_t departed_bytes(const Reading& reading) {
  return reading.bytes_out - std::min(reading.bytes_out, reading.tcp.unsent_bytes);
}

Duration time_to_send(std::uint64_t bytes, std::uint64_t bytes_per_s) {
  constexpr Duration kLongest = 60s;
  const std::uint64_t microseconds = bytes * 1'000'000 / std::max<std::uint64_t>(bytes_per_s, 1);
  return std::min(kLongest, Duration(static_cast<Duration::rep>(microseconds)));
}

// Busy processors delay only the heartbeat. The kernel's figure includes delayed acknowledgements,
// and falls slowly on a quiet connection. A queue in the network shows in both.
Duration network_queue_at(const Reading& reading) {
  const Duration round_trip = std::min(reading.tcp.round_trip, reading.heartbeat);
  return std::max(Duration(0), round_trip - reading.tcp.least_round_trip);
}

// Data that waits for a receiver that does not read says nothing about the link.
bool waits_for_link(const Reading& before, const Reading& reading) {
  if (reading.emulated_queue > Duration(0)) return true;
  const Duration held = reading.tcp.held_by_receiver - before.tcp.held_by_receiver;
  return reading.tcp.unsent_bytes > 0 && 4 * held < reading.time - before.time;
}

}  // namespace

void LinkMeter::add(const Reading& reading) {
  readings_.push_back(reading);
  if (readings_.size() > kIntervals + 1) readings_.pop_front();
}

LinkLoad LinkMeter::load() const {
  LinkLoad load;
  if (readings_.size() < 2) return load;
  const Reading& first = readings_.front();
  const Reading& last = readings_.back();
  const Duration span = last.time - first.time;
  load.round_trip = last.tcp.least_round_trip + last.emulated_round_trip;
  load.sent_bytes_per_s = wire::per_second(departed_bytes(first), departed_bytes(last), span);
  load.received_bytes_per_s = wire::per_second(first.bytes_in, last.bytes_in, span);
  const Duration own_share = time_to_send(kLeastShareOfQueueBytes, load.sent_bytes_per_s);
  constexpr std::uint32_t kPercent = 100 / kIntervals;
  std::vector<Duration> in_network(kIntervals);
  std::vector<Duration> in_server(kIntervals);
  for (std::size_t i = 0; i + 1 < readings_.size(); ++i) {
    const Reading& reading = readings_[i + 1];
    in_network[i] = network_queue_at(reading);
    const bool waits = waits_for_link(readings_[i], reading);
    if (waits || in_network[i] >= std::max(wire::kStandingQueue, own_share)) {
      load.full_percent += kPercent;
    }
    if (!waits) continue;
    load.backlog_percent += kPercent;
    const std::uint64_t waiting = reading.queued_bytes + reading.tcp.unsent_bytes;
    in_server[i] = reading.emulated_queue + time_to_send(waiting, load.sent_bytes_per_s);
  }
  load.network_queue = wire::lower_median(std::move(in_network));
  load.own_queue = wire::lower_median(std::move(in_server));
  return load;
}

}  // namespace steward::net
