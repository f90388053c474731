// What `status` says about servers whose work does not finish, or whose votes do not arrive.
#pragma once

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// A stuck server reports that it does not vote, so it counts against the quorums like any other.
Problems find_stuck(const epochs::Epoch& epoch, const Statuses& statuses);
// The same holds for a server that is stuck in work other than a step.
Problems find_stuck_work(const epochs::Epoch& epoch, const Statuses& statuses);

Problems find_missing_votes(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
