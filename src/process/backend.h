#pragma once

#include "gateway/cluster_backend.h"
#include "process/cluster_keys.h"

namespace steward::process {

// How a client with this key reaches the servers of `site`.
gateway::ClusterBackendOptions backend_of(const ClusterConfig& config, SiteId site, OwnClient own);

}  // namespace steward::process
