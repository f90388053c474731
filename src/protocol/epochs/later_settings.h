// How the signed format of the chain records the settings that were added after cluster version 7.
//
// In a signed cluster file, the key of such a setting keeps a value of version 7, and a comment
// such as "# shares are renewed every 1h" gives the real one. The change that ends a setting must
// have the comment too. Stored chains have this form, so it cannot change. See
// docs/protocols/epochs.md#the-version-in-chains-and-key-files.
#pragma once

#include <string>

#include "common/result.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"

namespace steward::epochs {

// `before` is the configuration of the previous epoch, or null in epoch 0.
std::string signed_cluster_file(const ClusterConfig& config, const ClusterConfig* before);
Result<ClusterConfig> read_signed_cluster_file(const std::string& file);

// Fails if a change drops a setting without saying so.
Status check_later_settings(const Epoch& now, const Epoch& next);

}  // namespace steward::epochs
