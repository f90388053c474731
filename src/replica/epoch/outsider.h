// A server that is no member of the current epoch (docs/protocols/reconfiguration.md). If a pending
// change adds it, it fetches the state. If a change has removed it, it passes the chain on until
// the new members have it, and then retires. It has no service and takes no part in the order.
#pragma once

#include "replica/server.h"

namespace steward::replica {

// `options` have a chain and a signer.
Result<std::unique_ptr<Server>> open_outsider(Server::Options options, const storage::Store& store);

}  // namespace steward::replica
