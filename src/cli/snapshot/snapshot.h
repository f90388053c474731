// `steward backup --snapshot` and `--verify`. Both print what they have done.
#pragma once

#include <string>

#include "cli/client/site_client.h"

namespace steward::cli {

// Unless it `allows_stale`, it fails if no site orders an update within the deadline of `options`.
Status take_snapshot(const SiteClientOptions& options, const std::string& directory,
                     bool allows_stale);

// It trusts the cluster file, cluster.pub and the chain files that `options` lead to, and reads no
// secret key.
Status verify_snapshot(const OperatorOptions& options, const std::string& directory);

}  // namespace steward::cli
