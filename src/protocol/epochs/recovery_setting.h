// How the chain records `recovery = "epoch"`, which clients of release 0.3 would refuse.
//
// In a signed cluster file, the key `recovery` says only whether recovery is strict, and the line
// "# epoch recovery is on" adds the mode. An older command drops that line, so a change that ends
// the mode has to say "# epoch recovery is off". See docs/protocols/epochs.md#adding-a-feature.
#pragma once

#include <optional>
#include <string>

#include "common/result.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"

namespace steward::epochs {

// `before` is the configuration of the previous epoch, or null in epoch 0.
std::string signed_cluster_file(const ClusterConfig& config, const ClusterConfig* before);
Result<ClusterConfig> read_signed_cluster_file(const std::string& file);

// Fails if a change drops the mode without saying so, or chooses it in a version that lacks it.
Status check_recovery_setting(const Epoch& now, const Epoch& next);

// A warning if the configuration has the mode, and the servers of this epoch ignore it.
std::optional<std::string> warning_about_recovery(const Epoch& epoch);

}  // namespace steward::epochs
