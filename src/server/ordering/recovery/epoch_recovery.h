// When `recovery = "epoch"` is in force (docs/protocols/state-loss.md#quarantine). The quarantine
// relies on the opening batch of the Steward protocol, so both must apply in the same epochs.
#pragma once

#include "common/features.h"
#include "server/ordering/epoch_config.h"

namespace steward::ordering {

// The result follows from the version with which the epoch began, so a raise does not change it.
inline bool has_epoch_recovery(const EpochConfig& epoch) {
  return epoch.cluster.epoch_recovery && epoch.cluster.sites.size() > 1 &&
         Rules(epoch.keys->rules).has(Feature::kEpochRecovery);
}

}  // namespace steward::ordering
