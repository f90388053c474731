#include "service/script/interpreter.h"

#include <fmt/core.h>

#include <exception>
#include <utility>

#include "common/check.h"
#include "crypto/sha1.h"
#include "service/script/globals.h"
#include "service/script/lua_hooks.h"
#include "service/script/meter.h"
#include "service/script/redis_api.h"
#include "service/script/stack.h"

namespace steward::script {
namespace {

constexpr std::uint64_t kPricePerState = 32'000;  // Where work is counted, that includes the state.
constexpr std::uint64_t kPricePerSourceByte = 32;

struct Job {
  Rules rules;
  BytesView source;
  std::span<const BytesView> keys = {};
  std::span<const BytesView> arguments = {};
  Caller* caller = nullptr;  // null if the script is only compiled
  int error_line = 0;
  Outcome outcome = {};
};

Outcome failure(Outcome::End end, BytesView text) {
  return {end, {Reply::Kind::kError, as_error_text(text)}};
}

void set_global_array(lua_State* lua, const char* name, std::span<const BytesView> texts) {
  lua_createtable(lua, static_cast<int>(texts.size()), 0);
  for (int index = 0; const BytesView text : texts) {
    Meter::of(lua).charge(lua, text.size());
    push_text(lua, text);
    lua_rawseti(lua, -2, ++index);
  }
  lua_setfield(lua, LUA_GLOBALSINDEX, name);
}

// The error handler. Its upvalue is the job.
int note_line(lua_State* lua) {
  Job& job = *static_cast<Job*>(lua_touserdata(lua, lua_upvalueindex(1)));
  constexpr int kLevels = 4;  // Library functions call each other, and have no lines.
  lua_Debug where{};
  for (int level = 1; level <= kLevels && job.error_line <= 0; ++level) {
    if (lua_getstack(lua, level, &where) == 0) break;
    lua_getinfo(lua, "l", &where);
    job.error_line = where.currentline;
  }
  return 1;
}

// A script can raise any value.
Bytes pop_error(lua_State* lua) {
  if (lua_isstring(lua, -1) != 0) return "ERR " + as_error_text(text_at(lua, -1));
  const Reply raised = pop_reply(lua);
  return raised.kind == Reply::Kind::kError ? raised.text : "ERR unknown error";
}

// Lua would take a source that begins like bytecode for that, and bytecode can corrupt memory.
bool load(lua_State* lua, Job& job) {
  Meter& meter = Meter::of(lua);
  meter.charge(lua, kPricePerSourceByte * job.source.size());
  Bytes problem;
  if (job.source.starts_with(LUA_SIGNATURE[0])) {
    problem = "Steward does not support bytecode";
  } else if (job.source.starts_with("#!")) {
    problem = "Steward does not support a first line with #!";
  } else if (luaL_loadbuffer(lua, job.source.data(), job.source.size(), "@user_script") != 0) {
    meter.charge(lua, 0);
    problem = text_at(lua, -1);
  }
  if (problem.empty()) return true;
  job.outcome =
      failure(Outcome::End::kNotCompiled, "ERR Error compiling script (new function): " + problem);
  return false;
}

// It runs in protected mode, and only a limit raises an error here.
int perform(lua_State* lua) {
  Job& job = *static_cast<Job*>(lua_touserdata(lua, 1));
  if (!Meter::of(lua).counts_work()) Meter::of(lua).charge(lua, kPricePerState);
  if (job.caller == nullptr) {
    load(lua, job);
    return 0;
  }
  open_globals(lua, job.rules);
  open_redis(lua, *job.caller, job.rules);
  set_global_array(lua, "KEYS", job.keys);
  set_global_array(lua, "ARGV", job.arguments);
  seal_globals(lua, job.rules);
  lua_pushcclosure(lua, note_line, 1);
  if (!load(lua, job)) return 0;
  const int status = lua_pcall(lua, 0, 1, 1);
  STEWARD_CHECK(status >= 0);  // Otherwise Lua has swallowed an exception that is not its own.
  Meter::of(lua).charge(lua, 0);
  if (status == 0) {
    job.outcome.reply = pop_reply(lua);
  } else {
    job.outcome = failure(Outcome::End::kReturned,
                          fmt::format("{} script: {}, on @user_script:{}.", pop_error(lua),
                                      crypto::sha1_hex(job.source), job.error_line));
  }
  return 0;
}

Outcome execute(Arena& arena, std::uint64_t most_work, Job job) {
  if (job.source.size() > kMaxSourceBytes) {
    return failure(Outcome::End::kNotCompiled,
                   fmt::format("ERR script exceeds {} bytes", kMaxSourceBytes));
  }
  Meter meter(arena.memory(), most_work, job.rules);
  int status = LUA_ERRRUN;
  std::uint64_t price_of_stop = 0;
  lua_State* const lua = meter.new_state();  // An empty state is far below every limit.
  try {
    status = lua_cpcall(lua, perform, &job);
  } catch (const hooks::Stop&) {
    // A script that has run out of work has already paid the most that a script can.
    if (meter.limit() != Meter::Limit::kWork) price_of_stop = Meter::price_of_stop(lua);
  }
  if (job.caller != nullptr && job.caller->failure) std::rethrow_exception(job.caller->failure);
  STEWARD_CHECK(status == 0 || (status > 0 && meter.limit() != Meter::Limit::kNone));
  if (job.caller != nullptr && meter.limit() == Meter::Limit::kOfCommand) {
    job.outcome = failure(Outcome::End::kOverLimit, job.caller->limit);
  } else if (meter.limit() != Meter::Limit::kNone) {
    const bool is_memory = meter.limit() == Meter::Limit::kMemory;
    job.outcome = failure(Outcome::End::kOverLimit,
                          fmt::format("{}{}, and has changed nothing", kExceedsItsLimit,
                                      is_memory ? "memory" : "instructions"));
  }
  job.outcome.work = meter.work() + price_of_stop;
  return std::move(job.outcome);
}

}  // namespace

Outcome Interpreter::compile(Rules rules, BytesView source) {
  return execute(arena_, kMaxWork, {rules, source});
}

Outcome Interpreter::run(Rules rules, BytesView source, std::span<const BytesView> keys,
                         std::span<const BytesView> arguments, const Commands& commands,
                         std::uint32_t factor) {
  Caller caller{commands};
  Arena enlarged(factor * kMaxMemoryBytes);  // The server does not keep this much after a script.
  return execute(factor == 1 ? arena_ : enlarged, factor * kMaxWork,
                 {rules, source, keys, arguments, &caller});
}

}  // namespace steward::script
