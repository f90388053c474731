// What it takes to run one server or trusted node of a cluster as a process.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "process/command_line.h"
#include "process/daemon.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/unlock.h"
#include "server/runtime/server_host.h"

namespace steward::process {

struct ServerFlags {
  std::string cluster;
  std::string keys;
  UnlockFlags unlock;
  std::string data;
  LogFlags log;
  std::uint32_t site = 0;
  std::uint32_t server = 0;
  TypedServer typed;
  std::uint32_t threads = 0;  // With 0, the number follows the processors.
  std::string cache = "64MiB";
  std::string scrub_interval = "24h";
  bool repair = false;
  bool restored = false;
  bool hear_convicted = false;
  std::string listen;
  std::uint32_t damage_exit_code = kExitError;
  std::uint32_t removed_exit_code = kExitOk;
  std::string http;
  bool frozen = false;
  // No option sets this. Only Steward's own programs may exit while a thread is stuck.
  bool may_end_process = false;
};

// What a program can run.
struct Role {
  bool is_trusted_node = false;
  // Sets `open_server`, and the state machine if there is one.
  std::function<void(runtime::ServerHostOptions&)> equip;
};

// `flags` must outlive the parsing. A trusted node has no options for records.
void add_node_options(Verb verb, ServerFlags& flags, bool is_trusted_node = true);
void add_server_options(Verb verb, ServerFlags& flags);

// Runs until SIGTERM, SIGINT or a failed disk. The exit code; what went wrong is on standard error.
// If work is stuck at the signal, it ends the process with `may_end_process`, and otherwise
// waits.
int run_host(const ServerFlags& flags, const Role& role);

}  // namespace steward::process
