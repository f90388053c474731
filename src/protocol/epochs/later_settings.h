// How the signed format of the chain records the settings that were added after cluster version 7.
//
// In a signed cluster file, the key of such a setting keeps a value of version 7, and a comment
// such as "# epoch recovery is on" gives the real one. The change that ends a setting must have the
// comment too, as in "# epoch recovery is off". Stored chains have this form, so it cannot change.
// Each setting is one row in later_settings.cc. See docs/protocols/epochs.md#adding-a-feature.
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

// Fails if a change drops a setting without saying so.
Status check_later_settings(const Epoch& now, const Epoch& next);

// Returns a warning if the configuration has epoch recovery, and this epoch's servers ignore it.
std::optional<std::string> warning_about_recovery(const Epoch& epoch);

}  // namespace steward::epochs
