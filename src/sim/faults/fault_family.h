// A dense run injects only one family of faults, so that faults of that family meet each other.
#pragma once

#include <string>
#include <vector>

#include "sim/faults/fault_plan.h"

namespace steward::sim {

struct FaultFamily {
  std::string name;
  FaultKinds kinds;
};

// Chooses among the families that can harm this cluster, and prefers one that `forced` names. The
// result has only kinds that are `allowed`.
FaultFamily draw_fault_family(const ClusterConfig& config, const FaultKinds& allowed,
                              const std::vector<std::string>& forced, Random random);

}  // namespace steward::sim
