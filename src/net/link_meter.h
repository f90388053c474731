// Turns periodic readings of the connection to one peer into its recent delay and load
// (docs/operations.md#links-between-sites). It has no I/O and no clock, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "common/time.h"
#include "net/tcp_state.h"

namespace steward::net {

// wire::PeerLoad describes these figures.
struct LinkLoad {
  Duration round_trip{0};
  Duration network_queue{0};
  Duration own_queue{0};
  std::uint32_t full_percent = 0;
  std::uint32_t backlog_percent = 0;
  std::uint64_t sent_bytes_per_s = 0;
  std::uint64_t received_bytes_per_s = 0;
};

class LinkMeter {
 public:
  static constexpr std::size_t kIntervals = 10;

  struct Reading {
    Duration time{0};
    TcpState tcp;
    Duration heartbeat{0};  // its latest round trip
    Duration emulated_round_trip{0};
    Duration emulated_queue{0};
    std::uint64_t bytes_out = 0;  // These two count from the start.
    std::uint64_t bytes_in = 0;
    std::uint64_t queued_bytes = 0;  // not yet given to the kernel or to the emulated link
  };

  void add(const Reading& reading);
  // Covers the last kIntervals. Those before the first reading count as not full.
  LinkLoad load() const;

 private:
  std::deque<Reading> readings_;
};

}  // namespace steward::net
