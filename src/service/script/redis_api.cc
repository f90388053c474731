#include "service/script/redis_api.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/sha1.h"
#include "service/script/lua_hooks.h"
#include "service/script/meter.h"
#include "service/script/number_text.h"
#include "service/script/stack.h"

namespace steward::script {
namespace {

using Kind = Reply::Kind;

constexpr std::uint64_t kPricePerCommand = 1024;
constexpr std::uint64_t kPricePerElement = 128;
// A script also pays for counted work when it builds a command and receives the reply. With
// Feature::kOrdinaryScriptPrices, these discounts make up for that work, so that ordinary commands
// cost no more than they do without Feature::kCountedScriptWork (store/script_room_test.cc).
constexpr std::uint64_t kDiscountPerCommand = 384;
constexpr std::uint64_t kDiscountPerElement = 32;
constexpr int kMostNesting = 32;
constexpr std::size_t kMostErrorBytes = 1024;
constexpr BytesView kNoResp3 = "Steward does not support RESP3 in scripts";

std::uint64_t price_of_command() {
  return kPricePerCommand - (hooks::host.has_ordinary_prices ? kDiscountPerCommand : 0);
}

std::uint64_t price_of_element() {
  return kPricePerElement - (hooks::host.has_ordinary_prices ? kDiscountPerElement : 0);
}

std::uint64_t price_of_reply_text(BytesView text) {
  return hooks::host.has_ordinary_prices ? text.size() / 2 : text.size();
}

Bytes on_one_line(BytesView text) {
  Bytes line(text.substr(0, text.find('\0')));
  std::ranges::replace(line, '\r', ' ');
  std::ranges::replace(line, '\n', ' ');
  return line;
}

int push_table_with(lua_State* lua, const char* field, BytesView text) {
  lua_createtable(lua, 0, 1);
  push_text(lua, text);
  lua_setfield(lua, -2, field);
  return 1;
}

std::optional<BytesView> text_field(lua_State* lua, const char* name) {
  push_text(lua, name);
  lua_rawget(lua, -2);
  const auto text =
      lua_type(lua, -1) == LUA_TSTRING ? std::optional(text_at(lua, -1)) : std::nullopt;
  lua_pop(lua, 1);
  return text;
}

// Redis gives such a table another type than that of an array.
bool has_resp3_type(lua_State* lua) {
  constexpr std::array kFields = {"double", "big_number", "verbatim_string", "map", "set"};
  return std::ranges::any_of(kFields, [lua](const char* name) {
    push_text(lua, name);
    lua_rawget(lua, -2);
    const bool is_there = !lua_isnil(lua, -1);
    lua_pop(lua, 1);
    return is_there;
  });
}

Bytes word_at(lua_State* lua, int index) {
  if (lua_type(lua, index) != LUA_TNUMBER) return Bytes(text_at(lua, index));
  const double number = lua_tonumber(lua, index);
  return hooks::host.has_exact_numbers ? number_to_text(number, 17)
                                       : fmt::format("{:.17g}", number);
}

// NOLINTBEGIN(misc-no-recursion): replies nest, to a limited depth.

void push_reply(lua_State* lua, const Reply& reply) {
  Meter::of(lua).charge(lua, price_of_element() + price_of_reply_text(reply.text));
  switch (reply.kind) {
    case Kind::kNull:
    case Kind::kLimit:
      return lua_pushboolean(lua, 0);
    case Kind::kInteger:
      return lua_pushnumber(lua, static_cast<lua_Number>(reply.integer));
    case Kind::kBulk:
      return push_text(lua, reply.text);
    case Kind::kStatus:
    case Kind::kError:
      push_table_with(lua, reply.kind == Kind::kError ? "err" : "ok", reply.text);
      return;
    case Kind::kArray:
      lua_createtable(lua, static_cast<int>(reply.elements.size()), 0);
      for (int index = 0; const Reply& element : reply.elements) {
        push_reply(lua, element);
        lua_rawseti(lua, -2, ++index);
      }
  }
}

Reply reply_on_top(lua_State* lua, int depth) {
  Meter& meter = Meter::of(lua);
  const auto with_text = [&](Kind kind, BytesView text) {
    meter.charge(lua, 2 * text.size());
    if (kind == Kind::kStatus) return Reply{kind, on_one_line(text)};
    return Reply{kind, kind == Kind::kBulk ? Bytes(text) : as_error_text(text)};
  };
  meter.charge(lua, kPricePerElement);
  if (lua_type(lua, -1) == LUA_TSTRING) return with_text(Kind::kBulk, text_at(lua, -1));
  if (lua_type(lua, -1) == LUA_TNUMBER)
    return {Kind::kInteger, {}, truncated(lua_tonumber(lua, -1))};
  if (lua_isboolean(lua, -1) && lua_toboolean(lua, -1) != 0) return {Kind::kInteger, {}, 1};
  if (!lua_istable(lua, -1)) return {};
  if (depth == kMostNesting) return {Kind::kError, "ERR reached lua stack limit"};
  luaL_checkstack(lua, 2, "reply");
  if (const auto text = text_field(lua, "err")) return with_text(Kind::kError, *text);
  if (const auto text = text_field(lua, "ok")) return with_text(Kind::kStatus, *text);
  if (has_resp3_type(lua)) return {Kind::kError, "ERR " + Bytes(kNoResp3)};
  Reply array{Kind::kArray};
  for (int index = 1; lua_rawgeti(lua, -1, index), !lua_isnil(lua, -1); ++index) {
    array.elements.push_back(reply_on_top(lua, depth + 1));
    lua_pop(lua, 1);
  }
  lua_pop(lua, 1);
  return array;
}

// NOLINTEND(misc-no-recursion)

Reply run_command(lua_State* lua) {
  Meter& meter = Meter::of(lua);
  meter.charge(lua, price_of_command());
  if (lua_gettop(lua) == 0) {
    return {Kind::kError, "ERR Please specify at least one argument for this redis lib call"};
  }
  std::vector<Bytes> words;
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    if (lua_isstring(lua, i) == 0) {
      return {Kind::kError, "ERR Lua redis lib command arguments must be strings or integers"};
    }
    words.push_back(word_at(lua, i));
    meter.charge(lua, price_of_element() + 2 * words.back().size());
  }
  Caller& caller = *static_cast<Caller*>(lua_touserdata(lua, lua_upvalueindex(1)));
  std::uint64_t work = 0;
  Reply reply;
  try {
    reply = caller.commands(std::move(words), work);
  } catch (...) {
    caller.failure = std::current_exception();
  }
  if (reply.kind == Kind::kLimit) caller.limit = reply.text;
  if (reply.kind == Kind::kLimit || caller.failure) meter.stop_for_command();
  meter.charge(lua, work);
  return reply;
}

int redis_pcall(lua_State* lua) {
  push_reply(lua, run_command(lua));
  return 1;
}

int redis_call(lua_State* lua) {
  const Reply reply = run_command(lua);
  push_reply(lua, reply);
  return reply.kind == Kind::kError ? lua_error(lua) : 1;
}

// Returns nullopt unless there is exactly one argument, which is a string.
std::optional<BytesView> only_text(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) return std::nullopt;
  Meter::of(lua).charge(lua, kPricePerElement + lua_objlen(lua, 1));
  return text_at(lua, 1);
}

constexpr BytesView kWrongArguments = "ERR wrong number or type of arguments";

int redis_status_reply(lua_State* lua) {
  const auto text = only_text(lua);
  return text ? push_table_with(lua, "ok", *text) : push_table_with(lua, "err", kWrongArguments);
}

// A text of one word has no error code yet.
int redis_error_reply(lua_State* lua) {
  BytesView text = only_text(lua).value_or(kWrongArguments);
  if (text.starts_with('-')) text.remove_prefix(1);
  const bool has_code = text.find(' ') != BytesView::npos;
  return push_table_with(lua, "err", (has_code ? "" : "ERR ") + Bytes(text));
}

int redis_sha1hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise(lua, "wrong number of arguments");
  const BytesView text = text_at(lua, 1);
  Meter::of(lua).charge(lua, kPricePerCommand + 2 * text.size());
  push_text(lua, crypto::sha1_hex(text));
  return 1;
}

int redis_setresp(lua_State* lua) {
  return luaL_checkinteger(lua, 1) == 2 ? 0 : raise(lua, kNoResp3);
}

int redis_log(lua_State* /*lua*/) { return 0; }

int redis_replicate_commands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

// Every server runs the script, so no write can be kept from the others.
int redis_set_repl(lua_State* lua) {
  const lua_Integer targets = luaL_checkinteger(lua, 1);
  return targets >= 0 && targets <= 3 ? 0 : raise(lua, "Invalid replication flags");
}

void add_version_and_replication(lua_State* lua) {
  constexpr auto kConstants =
      std::to_array<std::pair<const char*, lua_Integer>>({{"REDIS_VERSION_NUM", 0x07000f},
                                                          {"REPL_NONE", 0},
                                                          {"REPL_AOF", 1},
                                                          {"REPL_SLAVE", 2},
                                                          {"REPL_REPLICA", 2},
                                                          {"REPL_ALL", 3}});
  for (const auto& [name, value] : kConstants) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  }
  push_text(lua, "7.0.15");  // The gateway reports the same version.
  lua_setfield(lua, -2, "REDIS_VERSION");
  lua_pushcclosure(lua, redis_set_repl, 0);
  lua_setfield(lua, -2, "set_repl");
}

}  // namespace

void open_redis(lua_State* lua, Caller& caller, Rules rules) {
  constexpr std::array<luaL_Reg, 8> kFunctions = {
      {{"call", redis_call},
       {"pcall", redis_pcall},
       {"status_reply", redis_status_reply},
       {"error_reply", redis_error_reply},
       {"sha1hex", redis_sha1hex},
       {"setresp", redis_setresp},
       {"log", redis_log},
       {"replicate_commands", redis_replicate_commands}}};
  constexpr std::array kLevels = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};
  const bool has_version = rules.has(Feature::kCountedScriptWork);
  lua_createtable(lua, 0, has_version ? 32 : kFunctions.size() + kLevels.size());
  if (has_version) add_version_and_replication(lua);
  for (const auto& [name, function] : kFunctions) {
    lua_pushlightuserdata(lua, &caller);
    lua_pushcclosure(lua, function, 1);
    lua_setfield(lua, -2, name);
  }
  for (lua_Integer level = 0; const char* name : kLevels) {
    lua_pushinteger(lua, level++);
    lua_setfield(lua, -2, name);
  }
  lua_setfield(lua, LUA_GLOBALSINDEX, "redis");
}

Reply pop_reply(lua_State* lua) {
  Reply reply = reply_on_top(lua, 0);
  lua_pop(lua, 1);
  return reply;
}

Bytes as_error_text(BytesView text) { return on_one_line(text.substr(0, kMostErrorBytes)); }

}  // namespace steward::script
