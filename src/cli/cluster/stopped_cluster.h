// Tells a cluster that has stopped from one that may go on where the operator cannot see it.
#pragma once

#include <set>

#include "cli/client/witnesses.h"
#include "common/time.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

// Whether the servers that may be executing updates are too few for a quorum. A server is not among
// them if it has executed nothing for `quiet`, or if its host refuses connections to its port
// (`refusing`) and no server hears it. A server that merely does not answer may be at work.
bool is_seen_stopped(const epochs::Epoch& epoch, const Statuses& statuses,
                     const std::set<ServerId>& refusing, Duration quiet);

// The `quiet` for a command that has tried for `waited` to have an update executed, and has given
// each attempt `patience`. It reaches back to the middle of the first attempt, so a server that has
// executed a later one is at work, even if no answer has come.
Duration quiet_after_attempts(Duration waited, Duration patience);

}  // namespace steward::cli
