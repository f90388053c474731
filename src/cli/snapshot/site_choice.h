// Finds the site through which a backup or a snapshot reads a running cluster.
#pragma once

#include <functional>

#include "cli/client/site_client.h"

namespace steward::cli {

// Begins to read through a site. If `is_recent`, it must first have an update ordered, so that it
// reads every acknowledged write. The codes kUnavailable and kUnknown mean that the site has not
// answered.
using BeginAtSite = std::function<Status(SiteId site, bool is_recent)>;

// Tries the site of `options`, and then the other sites that answer. If none orders an update, it
// fails unless it `allows_stale`, and then prefers the most advanced site. After a success, the
// last call of `begin` is the one that has succeeded.
Status begin_at_best_site(const ClusterConfig& config, const SiteClientOptions& options,
                          bool allows_stale, const BeginAtSite& begin);

}  // namespace steward::cli
