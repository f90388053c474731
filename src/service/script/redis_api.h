// The table `redis` of scripts, and the conversion between replies and Lua's values, as in Redis
// 7.0 with RESP2.
#pragma once

#include <exception>
#include <lua.hpp>

#include "common/features.h"
#include "service/script/interpreter.h"

namespace steward::script {

// Connects a script to its commands. It outlives the Lua state.
struct Caller {
  const Commands& commands;
  std::exception_ptr failure = {};  // A command has thrown it, and the script has ended.
  Bytes limit = {};                 // likewise, for an error of the kind kLimit
};

void open_redis(lua_State* lua, Caller& caller, Rules rules);

// Converts the value on top of the stack, and removes it.
Reply pop_reply(lua_State* lua);

// On one line, and short enough for any result.
Bytes as_error_text(BytesView text);

}  // namespace steward::script
