// The clients of earlier releases that a change would leave behind.
#pragma once

#include <string>
#include <vector>

#include "cli/client/witnesses.h"
#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::cli {

// Prints a warning for each kind of client that cannot follow the change to `next`, and returns the
// names of the connected clients of releases 0.1 and 0.2 among them. These never prevent a change,
// because any client can pose as an old one.
std::vector<std::string> warn_of_stranded_clients(const epochs::Chain& chain,
                                                  const epochs::Epoch& next,
                                                  const Statuses& statuses);

// Fails if the change brings in the first long host name without the operator's consent.
Status check_consent_to_long_hosts(const epochs::Chain& chain, const epochs::Epoch& next,
                                   bool has_consent);

}  // namespace steward::cli
