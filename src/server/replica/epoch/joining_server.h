// An outsider that a pending change adds as a holder of the state. It fetches the marked states and
// the final one, and votes for the end of the epoch (docs/protocols/epochs.md).
#pragma once

#include <memory>

#include "server/replica/server.h"

namespace steward::replica {

// `options` have a chain and a signer.
Result<std::unique_ptr<Server>> open_joining_server(Server::Options options,
                                                    const storage::Store& store);

}  // namespace steward::replica
