// The clients that wait at this server for a signal (docs/protocols/messages.md#signals). Nothing
// of it is replicated or stored, because clients repeat their requests. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "server/step/output.h"
#include "wire/signals.h"

namespace steward::state {

class SignalWaiters {
 public:
  // For each signal, this holds 1,000 gateways of every site. The oldest request makes room. It is
  // that of a closed connection, because clients repeat theirs every T0.
  static constexpr std::size_t kMaxWaiters = 1 << 15;

  struct Waiter {
    step::ConnectionId connection = 0;
    wire::SignalWait wait;
  };

  // It replaces the connection's earlier request for the same signal.
  void add(Waiter waiter);
  // Removes and returns those whose wait this value ends. It does not look at the others.
  std::vector<Waiter> take_reached(wire::Signal signal, std::uint64_t value);

 private:
  struct OfSignal {
    Waiter take(std::uint64_t turn);

    std::map<std::uint64_t, Waiter> by_turn;
    std::map<step::ConnectionId, std::uint64_t> turns;
    std::set<std::pair<std::uint64_t, std::uint64_t>> by_value;  // Each has a value and a turn.
  };

  std::map<wire::Signal, OfSignal> signals_;
  std::uint64_t last_turn_ = 0;
};

}  // namespace steward::state
