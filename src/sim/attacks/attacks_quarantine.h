// The attack on servers in quarantine (docs/protocols/state-loss.md#quarantine).
#pragma once

#include "sim/attacks/adversary.h"

namespace steward::sim {

// The server tells whoever is in quarantine that it may start, or with `admits` false that it may
// not. It also shows those of its own site its old votes and certificates, of any epoch.
StrategyPtr mislead_quarantine(bool admits);

}  // namespace steward::sim
