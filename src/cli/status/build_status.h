// What `status` says about the builds of the servers' programs.
#pragma once

#include <string>

#include "cli/client/witnesses.h"

namespace steward::cli {

// Returns a whole line for each build, with the servers that claim to run it. Servers that report
// no build are left out. The statuses must have passed make_presentable().
std::string describe_builds(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
