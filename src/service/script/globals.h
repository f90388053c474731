// The part of Lua's standard library that scripts may use. Each function is metered, and none can
// reach a clock, a file, an address or bytecode.
#pragma once

#include <lua.hpp>

#include "common/features.h"

namespace steward::script {

void open_globals(lua_State* lua, Rules rules);
// From now on, reading a missing global variable or creating one is an error, as in Redis.
// The libraries `cjson`, `bit` and `cmsgpack` are opened when they are first read, so that other
// scripts do not pay for them.
void seal_globals(lua_State* lua, Rules rules);

}  // namespace steward::script
