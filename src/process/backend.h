#pragma once

#include "client/connect/cluster_backend.h"
#include "process/own_client.h"

namespace steward::process {

// How this client reaches the servers of `site`, and saves the chain when that grows.
connect::ClusterBackendOptions backend_of(const OwnClient& own, SiteId site);

}  // namespace steward::process
