// What `steward status` says about servers that wait after their start, and about forks.
#pragma once

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Whether the server, or a quorum of the site's servers, answers and is admitted. Such a peer can
// confirm others, so it is not gone. `voters` are the statuses without those of executors.
bool can_confirm(const Statuses& voters, ServerId server);
bool can_confirm(const ClusterConfig& config, const Statuses& voters, SiteId site);

// Waits for a confirmation. A line advises `steward gone` once that is the way to end its wait.
Problems find_waiting(const epochs::Epoch& epoch, const Statuses& voters);

// Sites whose states differ. No line says which side is right.
Problems find_forks(const ClusterConfig& config, const Statuses& statuses);

// Whether a site has stopped because of a fork, by the word of a correct server of it.
bool has_stopped_site(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
