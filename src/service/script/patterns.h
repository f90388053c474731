// The functions of Lua's string library that take patterns, on a metered matcher.
#pragma once

#include <lua.hpp>

namespace steward::script {

int string_find(lua_State* lua);
int string_match(lua_State* lua);
int string_gmatch(lua_State* lua);
int string_gsub(lua_State* lua);

}  // namespace steward::script
