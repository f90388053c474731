// Changes single settings of a configuration, by the names that the cluster file gives them.
#pragma once

#include <string>
#include <vector>

#include "steward/cluster_config.h"

namespace steward::config {

// Each setting is KEY=VALUE. A key is `wide`, `timeouts.link` or `site.NAME.faults`, and a text
// needs no quotes. Only the result has to obey check_cluster_config.
Result<ClusterConfig> with_settings(const ClusterConfig& config,
                                    const std::vector<std::string>& settings);

}  // namespace steward::config
