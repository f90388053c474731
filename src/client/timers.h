// The ids of a client's timers.
#pragma once

#include "client/client.h"

namespace steward::client {

// Two timers a request; their ids carry the request's.
enum class TimerKind : std::uint64_t { kRetry = 0, kDeadline = 1 };
constexpr TimerId timer_of(RequestId request, TimerKind kind) {
  return request * 2 + static_cast<std::uint64_t>(kind);
}
// No request has the id 0.
inline constexpr TimerId kProbeTimer = 0;
inline constexpr TimerId kIdleTimer = 1;
inline constexpr TimerId kForgiveTimer = ~TimerId{0};
inline constexpr TimerId kSignalTimer = kForgiveTimer - 1;
inline constexpr TimerId kQuorumReadsTimer = kForgiveTimer - 3;  // Deadlines have odd ids.

constexpr bool is_deadline(TimerId timer) {
  return timer != kIdleTimer && timer != kForgiveTimer &&
         timer == timer_of(timer / 2, TimerKind::kDeadline);
}

}  // namespace steward::client
