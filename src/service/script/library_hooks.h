// What the libraries `cjson`, `bit` and `cmsgpack` call after their patches in cmake/ have changed
// them. They need a meter that counts work, and a limit throws hooks::Stop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "service/script/lua_hooks.h"

struct lua_State;

// The libraries define these. Each pushes a new table of functions.
int luaopen_bit(lua_State* lua);
int luaopen_cjson(lua_State* lua);
int luaopen_cmsgpack(lua_State* lua);

namespace steward::script::hooks {

// Prices as in lua_hooks.h. They come on top of what Lua counts for tables, strings and memory.
inline constexpr std::int64_t kBitArgument = 16;
inline constexpr std::int64_t kJsonInstance = 512;
inline constexpr std::int64_t kJsonCall = 128;
inline constexpr std::int64_t kJsonValue = 48;
inline constexpr std::int64_t kJsonKey = 32;
inline constexpr std::int64_t kJsonToken = 8;
inline constexpr std::int64_t kJsonByte = 3;
inline constexpr std::int64_t kJsonEscape = 16;
inline constexpr std::int64_t kUnwoundJsonLevel = 2048;
inline constexpr std::int64_t kMessagePackCall = 64;
inline constexpr std::int64_t kMessagePackValue = 48;
inline constexpr std::int64_t kMessagePackKey = 32;
inline constexpr std::int64_t kUnwoundMessagePackLevel = 2048;

// These bound the C stack. The first is also its library's default.
inline constexpr int kMostJsonLevels = 1000;
inline constexpr int kMostMessagePackLevels = 1000;

// Replaces every NaN by the same one, because its sign and payload depend on the processor.
double with_canonical_nan(double number);

// Ignores the case of `text`, which ends with a NUL. `word` has only lower-case letters.
bool begins_with_word(const char* text, std::string_view word);

// Reads the longest number at the start of `text`, as strtod does, and returns where it ends. That
// is `text` if there is none. `text` ends with a NUL.
const char* read_json_number(const char* text, double* number);
// As "%.*g", for 1 to 14 digits.
std::string write_json_number(double number, int digits);

}  // namespace steward::script::hooks
