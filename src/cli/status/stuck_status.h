// What `status` says about servers whose protocol thread is stuck in one step.
#pragma once

#include <string>
#include <vector>

#include "cli/client/witnesses.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// A stuck server reports that it does not vote, so it counts against the quorums like any other.
std::vector<std::string> find_stuck(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
