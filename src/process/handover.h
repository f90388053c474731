// The first part of an orderly stop, in which a server's peers take over its roles.
#pragma once

#include <string>

#include "common/time.h"
#include "server/runtime/server_host.h"

namespace steward::process {

// Waits until the server has handed over or cannot do so, for `timeout` at most. A further stop
// signal ends the wait. Returns a line for the log. The log can hang, so write
// that line only after the server has saved its steps.
std::string hand_over(runtime::ServerHost& host, Duration timeout);

}  // namespace steward::process
