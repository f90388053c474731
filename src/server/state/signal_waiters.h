// The clients that wait at this server for a signal (docs/protocols/messages.md#signals). Nothing
// of it is replicated or stored, because clients repeat their requests. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "common/bytes.h"
#include "server/step/output.h"
#include "wire/signals.h"

namespace steward::state {

class SignalWaiters {
 public:
  // For each client key and signal. It exceeds the connections that a key may have, so the request
  // that makes room is usually that of a closed one.
  static constexpr std::size_t kMaxOfClient = 64;

  struct Waiter {
    step::ConnectionId connection = 0;
    wire::SignalWait wait;
  };

  // It replaces the connection's earlier request for the same signal.
  void add(const Bytes& client, Waiter waiter);
  // Removes and returns those whose wait this value ends. It is cheap if there are none.
  std::vector<Waiter> take_reached(wire::Signal signal, std::uint64_t value);

 private:
  struct OfSignal {
    std::map<Bytes, std::deque<Waiter>> by_client;
    std::uint64_t lowest = UINT64_MAX;  // Nobody waits for less.
  };

  std::map<wire::Signal, OfSignal> signals_;
};

}  // namespace steward::state
