// A server names its peers by the numbers of its own epoch, and numbers shift between epochs.
#pragma once

#include <span>

#include "common/ids.h"
#include "protocol/epochs/epoch.h"
#include "wire/client.pb.h"

namespace steward::cli {

// Rewrites the status of member `id` of the last epoch of `chain` in that epoch's numbers. It drops
// claims about servers and sites that have left, and all claims about others if the chain does not
// have the server's epoch. Links and pace end with an epoch, so they are dropped too. Views and
// leaders stay as they are, and mean nothing in another epoch. The status may hold any numbers.
void renumber_status(std::span<const epochs::EpochPtr> chain, ServerId id,
                     wire::StatusReply& status);

}  // namespace steward::cli
