// Creates the agreement core with which a site's logical machine takes part among the sites.
#pragma once

#include <memory>

#include "protocol/agreement/core.h"
#include "steward/cluster_config.h"

namespace steward::site {

std::unique_ptr<agreement::Core> fresh_wide_core(const ClusterConfig& config, SiteId self);

}  // namespace steward::site
