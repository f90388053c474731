// A trusted node: a server that orders updates and has no service
// (docs/protocols/trusted-nodes.md). The host environment drives it like any other server.
#pragma once

#include <memory>

#include "server/replica/server.h"

namespace steward::trusted {

// As replica::Server::open. The state machine and the record options are not used.
Result<std::unique_ptr<replica::Server>> open_node(replica::Server::Options options,
                                                   const storage::Store& store);

}  // namespace steward::trusted
