// What `steward status` says about servers that wait after their start, and about forks.
#pragma once

#include <string>
#include <vector>

#include "cli/client/witnesses.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Waits that only an operator can end early, each with the command that does.
std::vector<std::string> find_waiting(const epochs::Epoch& epoch, const Statuses& statuses);

// Sites whose states differ. No line says which side is right.
std::vector<std::string> find_forks(const ClusterConfig& config, const Statuses& statuses);

// Whether a site has stopped because of a fork, by the word of a correct server of it.
bool has_stopped_site(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
