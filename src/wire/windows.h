// The limits on bytes in flight, which follow the rate and the delay of the links between sites
// (docs/protocols/clients.md#windows). Rates can be edited at one server after the other, so no
// replicated state may depend on these functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "steward/cluster_config.h"
#include "wire/bulk.h"

namespace steward::wire {

// Queues and logs are sized for a leader's window of this size.
inline constexpr std::size_t kBaseWindowBytes = 4 << 20;
// A larger window would take memory, and one core could not verify and hash what it carries.
inline constexpr std::size_t kMaxWindowScale = 4;

// The slowest link carries this much during an update's round trip. It is 0 if its rate is unknown.
inline std::uint64_t bytes_per_round_trip(const ClusterConfig& config) {
  const auto way_ms = static_cast<std::uint64_t>((6 * longest_latency(config) + 100ms) / 1ms);
  return BulkTimes(config).rate() / 8000 * way_ms;
}

// The window, and each limit that must not be below it, is multiplied by this number.
inline std::size_t window_scale(const ClusterConfig& config) {
  std::uint64_t bytes = bytes_per_round_trip(config);
  // A site drops the queue of a link that overflows, so that has to hold several windows.
  if (config.wide != WideProtocol::kSteward) {
    bytes = std::min(bytes, config.ordering.link_queue_bytes / 4);
  }
  return std::clamp<std::size_t>(bytes / kBaseWindowBytes, 1, kMaxWindowScale);
}

// The leader's window keeps the slowest link busy, and is not much larger.
inline std::size_t leader_window_bytes(const ClusterConfig& config) {
  constexpr std::size_t kLeast = 512 << 10;
  constexpr std::size_t kUnknown = 2 << 20;
  if (BulkTimes(config).rate() == 0) return kUnknown;
  return std::clamp<std::size_t>(bytes_per_round_trip(config), kLeast,
                                 window_scale(config) * kBaseWindowBytes);
}

// A forwarder has at most this much in flight on one link.
inline std::size_t link_window_bytes(const ClusterConfig& config) {
  return std::max<std::size_t>(window_scale(config), 2) * kBaseWindowBytes;
}

// The queues at both ends of a link hold that window, and as much again for copies and for other
// messages.
inline std::size_t link_buffer_bytes(const ClusterConfig& config) {
  return 2 * link_window_bytes(config);
}

}  // namespace steward::wire
