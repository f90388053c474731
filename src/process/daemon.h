// What long-running verbs share.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"
#include "common/time.h"
#include "process/command_line.h"

namespace steward::process {

struct LogFlags {
  std::string file;
  bool verbose = false;
};

// --log-file and --verbose. `flags` must outlive the parsing.
void add_log_options(Verb verb, LogFlags& flags);

// `name` says in each line which process it is.
Status open_log(const LogFlags& flags, const std::string& name);

// What must not end a process that is there to stay, and does by default: a log whose reader died,
// a file that may not grow, a terminal that was closed. SIGHUP and SIGUSR1 begin the log file anew,
// for those who renamed it. Call it first.
void outlive_signals();

// Sends an assignment of the protocol of sd_notify(3), if systemd has started this process.
void notify_systemd(std::string_view assignment);
void say_ready();

// SIGTERM and SIGINT are kept from every thread started after this; call it first.
void block_stop_signals();

// Waits for SIGTERM or SIGINT, or until `stop_waiting` was called from any thread. It returns
// false in the last case.
bool wait_for_stop_signal();
bool wait_for_stop_signal(Duration at_most);  // false if none has come
void stop_waiting();

}  // namespace steward::process
