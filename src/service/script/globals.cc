#include "service/script/globals.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "common/check.h"
#include "service/script/exact_math.h"
#include "service/script/library_hooks.h"
#include "service/script/meter.h"
#include "service/script/patterns.h"
#include "service/script/stack.h"

namespace steward::script {
namespace {

constexpr std::uint64_t kPricePerCall = 64;
constexpr std::uint64_t kPricePerValue = 8;
constexpr std::uint64_t kPricePerFormatByte = 128;
constexpr std::uint64_t kEmptySlotsPerUnit = 128;

// Redis has these, or Lua does.
constexpr std::array<std::string_view, 10> kUnsupportedGlobals = {
    "bit",  "cjson",      "cmsgpack", "collectgarbage", "coroutine",
    "load", "loadstring", "os",       "struct",         "gcinfo"};

// The same conversion as in Lua's libraries, so that the price is that of what they do.
std::int64_t int_argument(lua_State* lua, int index, std::int64_t absent) {
  return static_cast<int>(luaL_optinteger(lua, index, absent));
}

std::int64_t length_of_table(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

std::uint64_t count_between(std::int64_t first, std::int64_t last) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(last - first + 1, 0));
}

// Where work is counted, bytes are paid for when they are read or written.
std::uint64_t price_of_values(lua_State* lua, int count, bool counts_bytes) {
  std::uint64_t price = kPricePerValue * static_cast<std::uint64_t>(count);
  if (Meter::of(lua).counts_work()) return price;
  for (int i = -count; counts_bytes && i < 0; ++i) {
    if (lua_type(lua, i) == LUA_TSTRING) price += lua_objlen(lua, i);
  }
  return price;
}

// --- What a function may cost beyond its arguments and results. It is charged in advance.

std::uint64_t no_extra_price(lua_State* /*lua*/) { return 0; }

std::uint64_t price_of_rep(lua_State* lua) {
  const std::uint64_t count = count_between(1, int_argument(lua, 2, 0));
  return count * (1 + text_at(lua, 1).size());
}

std::uint64_t price_of_format(lua_State* lua) {
  return (Meter::of(lua).counts_work() ? 1 : kPricePerFormatByte) * text_at(lua, 1).size();
}

// An estimate includes that Lua may look through a hash table for each element.
std::uint64_t price_of_elements(lua_State* lua, std::uint64_t count) {
  return count * (kPricePerValue + Meter::of(lua).instruction_price() / kPricePerValue);
}

std::uint64_t price_of_unpack(lua_State* lua) {
  const std::int64_t last = int_argument(lua, 3, length_of_table(lua));
  return price_of_elements(lua, count_between(int_argument(lua, 2, 1), last));
}

std::uint64_t price_of_concat(lua_State* lua) {
  const std::int64_t last = int_argument(lua, 4, length_of_table(lua));
  return price_of_elements(lua, count_between(int_argument(lua, 3, 1), last));
}

std::uint64_t price_of_insert(lua_State* lua) {
  const std::int64_t length = length_of_table(lua);
  if (lua_gettop(lua) < 3) return 0;
  return price_of_elements(lua, count_between(int_argument(lua, 2, length), length));
}

std::uint64_t price_of_remove(lua_State* lua) {
  const std::int64_t length = length_of_table(lua);
  return price_of_elements(lua, count_between(int_argument(lua, 2, length), length));
}

std::uint64_t price_of_slow_math(lua_State* /*lua*/) { return 8 * kPricePerCall; }

std::uint64_t price_of_next(lua_State* lua) {
  return Meter::of(lua).largest_array() / kEmptySlotsPerUnit;
}

// Calls the C function in its first upvalue, which has no upvalues of its own.
template <std::uint64_t (*kExtraPrice)(lua_State*), bool kReadsStrings = true>
int metered(lua_State* lua) {
  Meter& meter = Meter::of(lua);
  meter.charge(lua, kPricePerCall + price_of_values(lua, lua_gettop(lua), kReadsStrings));
  meter.charge(lua, kExtraPrice(lua));
  const int results = lua_tocfunction(lua, lua_upvalueindex(1))(lua);
  meter.charge(lua, price_of_values(lua, results, true));
  return results;
}

// --- Functions that replace Lua's.

// Its upvalue is the script's order function, or nil.
int metered_comparison(lua_State* lua) {
  Meter& meter = Meter::of(lua);
  meter.charge(lua, kPricePerCall + meter.instruction_price());
  if (lua_isnil(lua, lua_upvalueindex(1))) {
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
  }
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, 2, 1);
  return 1;
}

int metered_sort(lua_State* lua) {
  lua_settop(lua, 2);
  if (!lua_isnil(lua, 2)) luaL_checktype(lua, 2, LUA_TFUNCTION);
  lua_pushcclosure(lua, metered_comparison, 1);
  return metered<no_extra_price>(lua);
}

int tostring_without_addresses(lua_State* lua) {
  if (lua_islightuserdata(lua, 1)) {
    push_text(lua, "userdata: (nil)");  // Scripts can reach only one, which is cjson.null.
    return 1;
  }
  if ((lua_istable(lua, 1) || lua_isfunction(lua, 1)) &&
      luaL_getmetafield(lua, 1, "__tostring") == 0) {
    lua_pushstring(lua, luaL_typename(lua, 1));
    return 1;
  }
  luaL_checkany(lua, 1);
  lua_settop(lua, 1);
  return metered<no_extra_price>(lua);
}

// Its upvalue is the metered `next`.
int metered_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

// Calls what is at `first` with the values above it. The charge passes a limit's error on.
bool call_protected(lua_State* lua, int first) {
  constexpr std::uint64_t kPricePerError = 8192;
  const int status = lua_pcall(lua, lua_gettop(lua) - first, LUA_MULTRET, 0);
  STEWARD_CHECK(status >= 0);  // Otherwise Lua has swallowed an exception that is not its own.
  Meter& meter = Meter::of(lua);
  meter.charge(lua, status == 0 || meter.counts_work() ? kPricePerCall : kPricePerError);
  luaL_checkstack(lua, 2, "too many results");
  return status == 0;
}

int return_with_status(lua_State* lua, bool has_succeeded) {
  lua_pushboolean(lua, has_succeeded ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

// As in Redis, the error of a command arrives as its text.
int guarded_pcall(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool has_succeeded = call_protected(lua, 1);
  if (!has_succeeded && lua_istable(lua, 1)) {
    push_text(lua, "err");
    lua_rawget(lua, 1);
    lua_remove(lua, lua_isstring(lua, 2) != 0 ? 1 : 2);
  }
  return return_with_status(lua, has_succeeded);
}

// Lua would run the handler at the error, where instructions may not be counted.
int guarded_xpcall(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_insert(lua, 1);
  if (call_protected(lua, 2)) {
    lua_remove(lua, 1);
    return return_with_status(lua, true);
  }
  call_protected(lua, 1);
  lua_settop(lua, 1);
  return return_with_status(lua, false);
}

int on_missing_global(lua_State* lua) {
  const Bytes name(text_at(lua, 2).substr(0, 128));
  if (std::ranges::count(kUnsupportedGlobals, name) > 0) {
    return raise(lua, "Steward does not support '" + name + "' in scripts");
  }
  return raise(lua, "Script attempted to access nonexistent global variable '" + name + "'");
}

// An upvalue in place of the parameter would take memory, and so change the price of every script.
template <bool kHasMessagePack>
int open_missing_library(lua_State* lua) {
  const BytesView name = text_at(lua, 2);
  if (name == "bit") {
    luaopen_bit(lua);
  } else if (name == "cjson") {
    luaopen_cjson(lua);
  } else if (kHasMessagePack && name == "cmsgpack") {
    luaopen_cmsgpack(lua);
  } else {
    return on_missing_global(lua);
  }
  lua_pushvalue(lua, 2);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, LUA_GLOBALSINDEX);
  return 1;
}

int on_new_global(lua_State* lua) { return raise(lua, "Attempt to modify a readonly table"); }

// --- Building the tables. Lua's own library is below the new one on the stack.

void copy(lua_State* lua, lua_CFunction wrapper, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    lua_getfield(lua, -2, name);
    if (wrapper != nullptr) lua_pushcclosure(lua, wrapper, 1);
    lua_setfield(lua, -2, name);
  }
}

void add_metered(lua_State* lua, const char* name, lua_CFunction function) {
  lua_pushcclosure(lua, function, 0);
  lua_pushcclosure(lua, metered<no_extra_price, false>, 1);
  lua_setfield(lua, -2, name);
}

void add_unsupported(lua_State* lua, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    push_text(lua, std::string("Steward does not support '") + name + "' in scripts");
    lua_pushcclosure(
        lua, [](lua_State* state) { return raise(state, text_at(state, lua_upvalueindex(1))); }, 1);
    lua_setfield(lua, -2, name);
  }
}

void begin_library(lua_State* lua, lua_CFunction open) {
  constexpr int kRoom = 32;
  lua_pushcclosure(lua, open, 0);
  lua_call(lua, 0, 1);
  lua_createtable(lua, 0, kRoom);
}

// The new globals are below both libraries.
void end_library(lua_State* lua, const char* name) {
  lua_setfield(lua, -3, name);
  lua_pop(lua, 1);
}

void add_base(lua_State* lua) {
  copy(lua, nullptr, {"_VERSION", "ipairs"});
  copy(
      lua, metered<no_extra_price, false>,
      {"assert", "getmetatable", "rawequal", "rawget", "rawset", "select", "setmetatable", "type"});
  copy(lua, metered<no_extra_price>, {"error", "tonumber"});
  copy(lua, metered<price_of_unpack>, {"unpack"});
  copy(lua, metered<price_of_next, false>, {"next"});
  copy(lua, tostring_without_addresses, {"tostring"});
  add_metered(lua, "pcall", guarded_pcall);
  add_metered(lua, "xpcall", guarded_xpcall);
  lua_getfield(lua, -1, "next");
  lua_pushcclosure(lua, metered_pairs, 1);
  lua_setfield(lua, -2, "pairs");
}

void add_string(lua_State* lua) {
  begin_library(lua, luaopen_string);
  copy(lua, metered<no_extra_price, false>, {"byte", "len", "sub"});
  copy(lua, metered<no_extra_price>, {"char", "lower", "reverse", "upper"});
  copy(lua, metered<price_of_format>, {"format"});
  copy(lua, metered<price_of_rep>, {"rep"});
  add_metered(lua, "find", string_find);
  add_metered(lua, "match", string_match);
  add_metered(lua, "gmatch", string_gmatch);
  add_metered(lua, "gsub", string_gsub);
  add_unsupported(lua, {"dump"});
  // The methods of strings would still be those of Lua's own library.
  push_text(lua, "");
  lua_getmetatable(lua, -1);
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  lua_pop(lua, 2);
  end_library(lua, "string");
}

void add_table(lua_State* lua) {
  begin_library(lua, luaopen_table);
  copy(lua, metered<no_extra_price>, {"getn"});
  copy(lua, metered<price_of_concat>, {"concat"});
  copy(lua, metered<price_of_insert, false>, {"insert"});
  copy(lua, metered<price_of_remove>, {"remove"});
  copy(lua, metered_sort, {"sort"});
  add_unsupported(lua, {"foreach", "foreachi", "maxn"});
  end_library(lua, "table");
}

// C libraries differ in the last digit of most functions that are not copied.
void add_math(lua_State* lua, Rules rules) {
  begin_library(lua, luaopen_math);
  copy(lua, nullptr, {"huge", "pi"});
  copy(lua, metered<no_extra_price>,
       {"abs", "ceil", "floor", "frexp", "ldexp", "max", "min", "modf", "sqrt"});
  if (rules.has(Feature::kExactScriptNumbers)) {
    copy(lua, metered<no_extra_price>, {"deg", "rad"});
    add_exact_math(lua);
    add_unsupported(lua, {"random", "randomseed"});
  } else {
    copy(lua, metered<price_of_slow_math>, {"fmod", "pow"});
    add_unsupported(lua, {"cos", "exp", "log", "log10", "random", "randomseed", "sin", "tan"});
  }
  end_library(lua, "math");
}

}  // namespace

void open_globals(lua_State* lua, Rules rules) {
  begin_library(lua, luaopen_base);
  add_base(lua);
  add_string(lua);
  add_table(lua);
  add_math(lua, rules);
  lua_pushvalue(lua, -1);
  lua_setfield(lua, -2, "_G");
  lua_replace(lua, LUA_GLOBALSINDEX);
  lua_pop(lua, 1);
}

void seal_globals(lua_State* lua, Rules rules) {
  lua_CFunction on_missing = on_missing_global;
  if (rules.has(Feature::kScriptLibraries)) on_missing = open_missing_library<false>;
  if (rules.has(Feature::kMessagePack)) on_missing = open_missing_library<true>;
  lua_createtable(lua, 0, 2);
  lua_pushcclosure(lua, on_missing, 0);
  lua_setfield(lua, -2, "__index");
  lua_pushcclosure(lua, on_new_global, 0);
  lua_setfield(lua, -2, "__newindex");
  lua_setmetatable(lua, LUA_GLOBALSINDEX);
}

}  // namespace steward::script
