#pragma once

#include "gateway/cluster_backend.h"
#include "process/own_client.h"

namespace steward::process {

// How this client reaches the servers of `site`, and saves the chain when that grows.
gateway::ClusterBackendOptions backend_of(const OwnClient& own, SiteId site);

}  // namespace steward::process
