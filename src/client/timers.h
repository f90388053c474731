// The ids of a client's timers, and how often they repeat.
#pragma once

#include "client/client.h"

namespace steward::client {

inline constexpr std::uint32_t kProbeAttempts = 4;  // before updates go without their answers
inline constexpr std::uint32_t kMaxPatience = 8;    // for a round of a read, in T0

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
inline constexpr TimerId kBarrierTimer = kForgiveTimer - 5;
inline constexpr TimerId kRoomTimer = kForgiveTimer - 7;

constexpr bool is_deadline(TimerId timer) {
  return timer != kIdleTimer && timer != kForgiveTimer &&
         timer == timer_of(timer / 2, TimerKind::kDeadline);
}

}  // namespace steward::client
