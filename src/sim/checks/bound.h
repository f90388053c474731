// The bounds on time and bytes. They are promised only in the supported range
// (sim/supported_range.h), so a check reports them with Checker::miss. Everything else that a check
// can find is a violation of safety or of recovery, and fails any run.
#pragma once

#include <cstdint>
#include <string>

namespace steward::sim {

enum class Bound : std::uint8_t {
  kProgress,       // A client waits too long while the load goes on (liveness.h).
  kCatchUp,        // A site stays behind while the load goes on (liveness.h).
  kFairness,       // A client waits much longer than most (checker.h).
  kAnswer,         // A client of a site that is served waits too long (answer_bound.h).
  kFailover,       // A write under light load waits too long (failover_bound.h).
  kVotes,          // A server at rest votes late (failover_bound.h).
  kDetour,         // Writes are slow beside a broken link (faults/bad_days.h).
  kPace,           // A slow holder keeps its role, or a correct one is charged (pace_bound.h).
  kOverloadTime,   // An overload ends late (overload_bound.h).
  kOverloadBytes,  // An overload multiplies the bytes on the links (overload_bound.h).
  kVolume,         // Much more is ordered than clients have sent (effects.h).
  kBudget,         // The run needs too many events or bytes (sim/budget.h).
};

struct Miss {
  Bound bound = Bound::kProgress;
  std::string what;
};

inline const char* name_of(Bound bound) {
  switch (bound) {
    case Bound::kProgress:
      return "progress";
    case Bound::kCatchUp:
      return "catching up";
    case Bound::kFairness:
      return "fairness";
    case Bound::kAnswer:
      return "answers";
    case Bound::kFailover:
      return "failover";
    case Bound::kVotes:
      return "votes";
    case Bound::kDetour:
      return "detour";
    case Bound::kPace:
      return "pace";
    case Bound::kOverloadTime:
      return "time of an overload";
    case Bound::kOverloadBytes:
      return "bytes of an overload";
    case Bound::kVolume:
      return "volume";
    case Bound::kBudget:
      return "budget";
  }
  return "";
}

}  // namespace steward::sim
