// Timers of a logical machine: class in the upper half, a number in the lower.
#pragma once

#include "site/logical_machine.h"

namespace steward::site {

inline constexpr LmTimerId kWideTimer = 1ULL << 32;
inline constexpr std::uint32_t kMaxWideTimer = 15;
inline constexpr LmTimerId kAckTimer = 2ULL << 32;
inline constexpr LmTimerId kLinkTimer = 3ULL << 32;
inline constexpr LmTimerId kRefreshPhaseTimer = 4ULL << 32;
inline constexpr LmTimerId kRefreshIntervalTimer = 5ULL << 32;
inline constexpr LmTimerId kPendingTimer = 6ULL << 32;
// No time: a server says that they ran out when it holds the state that the site is to take from
// others, or cannot get it. Armed while there is one, and it takes a quorum.
inline constexpr LmTimerId kStateTimer = 7ULL << 32;
inline constexpr LmTimerId kStateGoneTimer = kStateTimer + 1;
// No time either, and always armed: a server says that it ran out when it has started, and knows of
// too few others of the site that have not.
inline constexpr LmTimerId kStartTimer = 8ULL << 32;
// Of site_memory.h: silent sites are waited for; what is asked or awaited is said again; the leader
// site proposes empty batches.
inline constexpr LmTimerId kPatienceTimer = 9ULL << 32;
inline constexpr LmTimerId kRemindTimer = kPatienceTimer + 1;
inline constexpr LmTimerId kEmptyTimer = kPatienceTimer + 2;
// No time, and armed while the site may propose: a server says that it ran out when the last wide
// checkpoint holds much deleted data. Its generation is the next global sequence.
inline constexpr LmTimerId kCheckpointTimer = 10ULL << 32;
// No time, and only in a site with executors: a trusted node says that it ran out when enough of
// them agree on the digest of a checkpoint. Its generation is the global sequence of that
// checkpoint.
inline constexpr LmTimerId kDigestTimer = 11ULL << 32;

}  // namespace steward::site
