// What `steward status` says about servers that wait after their start, and about forks.
#pragma once

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Waits that only an operator can end early, each with the command that does.
Problems find_waiting(const epochs::Epoch& epoch, const Statuses& statuses);

// Sites whose states differ. No line says which side is right.
Problems find_forks(const ClusterConfig& config, const Statuses& statuses);

// Whether a site has stopped because of a fork, by the word of a correct server of it.
bool has_stopped_site(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
