// What `steward status` says about the scrubbing and repair of the servers' records.
#pragma once

#include <string>

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Whole lines: when scrubs last finished.
std::string describe_scrubs(const epochs::Epoch& epoch, const Statuses& statuses);

// Returns a line for each server that has repaired damaged records.
std::string describe_repairs(const epochs::Epoch& epoch, const Statuses& statuses);

// Servers whose records are damaged now.
Problems find_damaged(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
