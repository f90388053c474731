// `steward backup --snapshot` and `--verify`. Both print what they have done.
#pragma once

#include <string>

#include "cli/client/site_client.h"

namespace steward::cli {

// With `never_stale` it fails if the cluster orders nothing within the deadline of `options`.
Status take_snapshot(const SiteClientOptions& options, const std::string& directory,
                     bool never_stale);

// `keys` is a directory that has the cluster's cluster.pub.
Status verify_snapshot(const std::string& cluster_file, const std::string& keys,
                       const std::string& directory);

}  // namespace steward::cli
