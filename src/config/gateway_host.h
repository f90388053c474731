// Where a gateway listens. If a cluster file gives no gateway_host, the ClusterConfig holds the
// host of the site's first server, because chains sign that value. The gateway ignores it in that
// case.
#pragma once

#include <string>

#include "config/cluster_file.h"

namespace steward::config {

// `site` comes from the current configuration, in which a change may have set another host.
std::string gateway_host(const ClusterFile& file, const SiteConfig& site);

// The text for a new cluster. It is that of to_toml, without the gateway hosts that `file` omits,
// and without open_gateways, which has no effect.
std::string to_toml_for_new_cluster(const ClusterFile& file);

}  // namespace steward::config
