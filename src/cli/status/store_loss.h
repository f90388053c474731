// What `status` says about servers that have lost files of their stores while they ran.
#pragma once

#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// A repaired loss stays a problem for a day, because its cause may be a job that runs every night.
Problems find_store_losses(const epochs::Epoch& epoch, const Statuses& statuses);

}  // namespace steward::cli
