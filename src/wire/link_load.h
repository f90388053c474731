// Reads what one server has measured of its links to other sites, for the status and the metrics
// (docs/operations.md#links-between-sites).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "wire/client.pb.h"

namespace steward::wire {

// A shorter delay may be jitter, or an acknowledgement that TCP has held back for 40 ms.
inline constexpr Duration kStandingQueue = 50ms;

inline bool has_standing_queue(const PeerLoad& load) {
  return load.network_queue_us() >= static_cast<std::uint64_t>(kStandingQueue.count());
}

template <typename T>
T lower_median(std::vector<T> values) {
  std::ranges::sort(values);
  return values.empty() ? T{} : values[(values.size() - 1) / 2];
}

// The rate at which a counter has grown, or 0 if it has not.
inline std::uint64_t per_second(std::uint64_t before, std::uint64_t after, Duration span) {
  if (after <= before || span <= Duration(0)) return 0;
  return (after - before) * 1'000'000 / static_cast<std::uint64_t>(span.count());
}

// Combines the figures for the peers in one site. A faulty peer can delay its answers, so the
// delays of the network are medians.
inline PeerLoad load_towards(const StatusReply& status, SiteId site) {
  PeerLoad all;
  std::vector<std::uint64_t> round_trips;
  std::vector<std::uint64_t> queues;
  for (const PeerStatus& peer : status.peers()) {
    if (peer.site() != site || !peer.has_load() || !peer.connected()) continue;
    const PeerLoad& one = peer.load();
    round_trips.push_back(one.round_trip_us());
    queues.push_back(one.network_queue_us());
    all.set_own_queue_us(std::max(all.own_queue_us(), one.own_queue_us()));
    all.set_full_percent(std::max(all.full_percent(), one.full_percent()));
    all.set_backlog_percent(std::max(all.backlog_percent(), one.backlog_percent()));
  }
  all.set_round_trip_us(lower_median(std::move(round_trips)));
  all.set_network_queue_us(lower_median(std::move(queues)));
  return all;
}

}  // namespace steward::wire
