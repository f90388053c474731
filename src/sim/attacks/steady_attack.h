// Attacks that last for a whole measurement. Each uses as many servers or sites as the cluster
// tolerates, and takes those that lead and forward at the start.
#pragma once

#include <string>
#include <vector>

#include "sim/world.h"

namespace steward::sim {

std::vector<std::string> steady_attack_names();
// Each attack has a line with its name and effect, and each line begins with a line break.
std::string describe_steady_attacks();

// Returns whether the attack only makes holders of roles slow, so that no timeout ends it.
inline bool is_timing_attack(const std::string& name) {
  return name.starts_with("slow-") || name.starts_with("stalling-");
}

// Fails if there is no such attack, or if the cluster does not tolerate it.
Status begin_steady_attack(World& world, const std::string& name);

}  // namespace steward::sim
