// What it takes to run one server of a cluster: shared by `steward server` and by the tests'
// servers that lie.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "crypto/key_directory.h"
#include "process/command_line.h"
#include "process/daemon.h"
#include "process/unlock.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"

namespace steward::process {

struct ServerFlags {
  std::string cluster;
  std::string keys;
  UnlockFlags unlock;
  std::string data;
  LogFlags log;
  std::uint32_t site = 0;
  std::uint32_t server = 0;
  std::uint32_t threads = 1;
  std::string cache = "64MiB";
  std::string scrub_interval = "24h";
  bool repair = false;
  bool restored = false;
};

// Puts another state machine around the server's own.
using WrapStateMachine =
    std::function<std::unique_ptr<StateMachine>(std::unique_ptr<StateMachine>)>;

// The key-value service, with accountability if the cluster has it, in its first state.
std::unique_ptr<StateMachine> make_service(const ClusterConfig& config,
                                           const crypto::KeyDirectory& directory);

// `flags` must outlive the parsing.
void add_server_options(Verb verb, ServerFlags& flags);

// Runs until SIGTERM, SIGINT or a failed disk. The exit code; what went wrong is on standard error.
int run_server(const ServerFlags& flags, const WrapStateMachine& wrap = {});

}  // namespace steward::process
