// Runs a server that has a service: any server but a trusted node.
#pragma once

#include <functional>
#include <memory>

#include "crypto/key_directory.h"
#include "process/server_setup.h"
#include "service/request/key_hash.h"
#include "steward/state_machine.h"

namespace steward::process {

// Puts another state machine around the server's own.
using WrapStateMachine =
    std::function<std::unique_ptr<StateMachine>(std::unique_ptr<StateMachine>)>;

// Equal on all servers of the cluster, and not known to those who are not part of it. A restored
// cluster adopts the key of its snapshot instead.
kv::HashKey hash_key(const crypto::KeyDirectory& directory);

// The key-value service, with accountability if this epoch has it, in its first state.
std::unique_ptr<StateMachine> make_service(const ClusterConfig& config,
                                           const crypto::KeyDirectory& directory,
                                           std::uint32_t epoch);

// As run_host.
int run_server(const ServerFlags& flags, const WrapStateMachine& wrap = {});

}  // namespace steward::process
