// Sizes the pools of threads of a server process (docs/architecture.md#threads). In both functions,
// `threads` is the value of --threads, or 0 without that option.
#pragma once

#include <cstddef>
#include <string>

#include "server/runtime/server_host_options.h"

namespace steward::process {

inline constexpr const char* kThreadsHelp =
    "Number of threads that verify the signatures of servers, and of those that\n"
    "verify clients' (default: half of the usable processors, from 1 to 8)";

void size_pools(std::size_t threads, runtime::ServerHostOptions& options);

// Returns a sentence for the log.
std::string describe_pools(std::size_t threads);

}  // namespace steward::process
