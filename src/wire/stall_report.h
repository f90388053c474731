// What a server says in its status about waiting clients and a stalled state transfer. It travels
// among the counters, which programs of all releases can read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "wire/client.pb.h"

namespace steward::wire {

// The replica counts updates that waiting clients have sent to this server, repeats included.
inline constexpr std::string_view kUpdatesAsked = "clients.updates_asked";
// It also counts its answers to them, and the waiting keys that have asked since the last answer.
inline constexpr std::string_view kWaitsEnded = "clients.waits_ended";
inline constexpr std::string_view kClientsWaiting = "clients.waiting";
// The runtime has a clock, and adds for how long clients have waited while none got an answer.
inline constexpr std::string_view kUnansweredMs = "clients.unanswered_ms";
inline constexpr std::string_view kTransferStalledMs = "transfer.stalled_ms";

// Returns 0 if the status has no such counter.
inline std::uint64_t counter_of(const StatusReply& status, std::string_view name) {
  for (const Counter& counter : status.counters()) {
    if (counter.name() == name) return counter.value();
  }
  return 0;
}

inline void add_counter(StatusReply& status, std::string_view name, std::uint64_t value) {
  Counter* counter = status.add_counters();
  counter->set_name(std::string(name));
  counter->set_value(value);
}

}  // namespace steward::wire
