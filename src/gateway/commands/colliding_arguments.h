// Refuses a script call whose arguments would stall the servers. Lua 5.1 keeps every string in a
// table whose hash anybody can make collide, and cluster version 7 does not charge for the searches
// in that table. A gateway does not know the cluster's version, so it checks under every version.
// The check is thread-safe, and its work is linear in the bytes of the arguments.
#pragma once

#include <optional>
#include <string>

#include "service/request/kv.pb.h"

namespace steward::gateway {

// It returns the error for an EVAL or EVALSHA whose keys and arguments would cost each server about
// a second or more.
std::optional<std::string> check_script_arguments(const kv::Command& command);

}  // namespace steward::gateway
