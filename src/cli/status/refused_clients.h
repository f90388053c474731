// What `status` says about servers that have no room for further connections of clients.
#pragma once

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Each server speaks only of itself. The sentences name no client that the epoch lacks.
Problems find_refused_clients(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
