// What the kernel has measured of a TCP connection. The other machine's kernel acknowledges the
// data, so these times do not grow when a server is busy.
#pragma once

#include <cstdint>

#include "common/time.h"

namespace steward::net {

struct TcpState {
  Duration least_round_trip{0};  // of the last five minutes
  Duration round_trip{0};        // smoothed
  std::uint64_t unsent_bytes = 0;
  Duration held_by_receiver{0};  // For so long in all, the receiver's buffer has been full.
};

// A figure that the kernel does not give is 0.
TcpState read_tcp_state(int socket);

}  // namespace steward::net
