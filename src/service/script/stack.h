// Strings on Lua's stack. A view is valid for as long as the state, because nothing is collected.
#pragma once

#include <cstddef>
#include <lua.hpp>

#include "common/bytes.h"

namespace steward::script {

// Raises a Lua error unless the value is a string or a number.
inline BytesView text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

inline void push_text(lua_State* lua, BytesView text) {
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

// The message begins with the script's line.
inline int raise(lua_State* lua, BytesView message) {
  luaL_where(lua, 1);
  push_text(lua, message);
  lua_concat(lua, 2);
  return lua_error(lua);
}

}  // namespace steward::script
