// MachineTimers holds the armed timers of a logical machine. A timer gets a new generation each
// time that it is armed, and a timeout counts only for that generation. All timers draw from one
// counter, so the order in which they are armed is replicated state.
//
// The class is not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "protocol/site/machine_outputs.h"
#include "wire/site.pb.h"

namespace steward::site {

// The upper half of a timer's number is its kind. Kinds 7, 8 and 10 to 12 belong to site_vote.h.
inline constexpr LmTimerId kWideTimer = 1ULL << 32;  // The lower half is the core's own number.
inline constexpr std::uint32_t kMaxWideTimer = 15;
inline constexpr LmTimerId kAckTimer = 2ULL << 32;
inline constexpr LmTimerId kLinkTimer = 3ULL << 32;  // The lower half is the other site.
inline constexpr LmTimerId kRenewalPhaseTimer = 4ULL << 32;
inline constexpr LmTimerId kRenewalIntervalTimer = 5ULL << 32;
inline constexpr LmTimerId kPendingTimer = 6ULL << 32;
// SiteIncarnation has three timers. The first ends the wait for silent sites, the second repeats
// what the site asks or awaits, and the third makes the leader site propose empty batches.
inline constexpr LmTimerId kIncarnationTimers = 9ULL << 32;
inline constexpr LmTimerId kSilentSitesTimer = kIncarnationTimers;
inline constexpr LmTimerId kRemindTimer = kIncarnationTimers + 1;
inline constexpr LmTimerId kEmptyTimer = kIncarnationTimers + 2;
// Backlog asks for missing batches with the first of these. The second brings another local batch,
// in which the site executes more of its backlog. The third ends its wait for its executors.
inline constexpr LmTimerId kBacklogTimer = 13ULL << 32;
inline constexpr LmTimerId kReplayTimer = 14ULL << 32;
inline constexpr LmTimerId kExecutorsTimer = 15ULL << 32;

constexpr LmTimerId timer_kind(LmTimerId timer) { return timer >> 32 << 32; }

// Returns the servers whose proofs the timeout holds. They were verified before it was ordered.
std::set<ServerIndex> signers_of(const wire::LmTimeout& timeout);

class MachineTimers {
 public:
  // These report each change in `out`, so that the server sets or cancels its own timer.
  void arm(LmTimerId timer, Duration after, LmOutputs& out);
  void arm_again(LmTimerId timer, LmOutputs& out) { arm(timer, armed_.at(timer).after, out); }
  void disarm(LmTimerId timer, LmOutputs& out);
  // A timer that is wanted and already armed keeps its generation.
  void keep_armed(LmTimerId timer, bool wanted, Duration after, LmOutputs& out);

  // Removes a timer whose timeout was ordered. The server learns of that from the timeout itself.
  void expire(LmTimerId timer) { armed_.erase(timer); }
  void skip_generations(std::uint64_t count) { next_generation_ += count; }

  bool is_armed(LmTimerId timer) const { return armed_.contains(timer); }
  bool is_armed(LmTimerId timer, std::uint64_t generation) const;
  std::vector<LmTimerArm> all() const;

  void collect(wire::MachinePage& page) const;
  void load(const wire::MachinePage& page);

 private:
  struct Armed {
    std::uint64_t generation = 0;
    Duration after{0};
  };

  std::map<LmTimerId, Armed> armed_;
  std::uint64_t next_generation_ = 1;
};

}  // namespace steward::site
