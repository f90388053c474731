// How the chain records `refresh_interval` under the Steward protocol, where clients of release 0.3
// would refuse it.
//
// The key is then 0s in a signed cluster file, and a line such as "# shares are renewed every 12h"
// gives the interval. An older command drops that line, so the next change has to repeat it, if
// only with 0s. See docs/protocols/epochs.md#adding-a-feature.
#pragma once

#include <string>

#include "common/result.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"

namespace steward::epochs {

// Clears the interval if older clients would refuse it, and returns the line that the signed file
// needs, if any. `before` is the configuration of the previous epoch, or null in epoch 0.
std::string move_interval_to_comment(ClusterConfig& config, const ClusterConfig* before);
// Completes a configuration that was parsed from this signed file.
Status read_interval_from_comment(const std::string& file, ClusterConfig& config);

// Fails if a change drops the interval without saying so, or sets it in a version that lacks it.
Status check_renewal_setting(const Epoch& now, const Epoch& next);

}  // namespace steward::epochs
