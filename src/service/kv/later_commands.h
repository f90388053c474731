// The commands that came with a feature. The table in later_commands.cc describes them, and each
// group has its own source file. They are called like those of handlers.h.
#pragma once

#include <span>

#include "service/kv/command_spec.h"

namespace steward::kv {

std::span<const CommandSpec> later_commands();

// expiry_commands.cc. The command's name gives the unit: "p…" is milliseconds, and "…at" or "…time"
// counts from 1970.
void run_expire(Keyspace& map, const Call& call, Value& reply);
void run_ttl(const Keyspace& map, const Call& call, Value& reply);
void run_setex(Keyspace& map, const Call& call, Value& reply);
void run_getex(Keyspace& map, const Call& call, Value& reply);
void run_persist(Keyspace& map, const Call& call, Value& reply);
void run_time(const Keyspace& map, const Call& call, Value& reply);

// key_commands.cc
inline constexpr int kMaxWatchedByClient = 1024;
void run_watch(Keyspace& map, const Call& call, Value& reply);
void run_delifeq(Keyspace& map, const Call& call, Value& reply);
void run_rename(Keyspace& map, const Call& call, Value& reply);
void run_copy(Keyspace& map, const Call& call, Value& reply);
void run_msetnx(Keyspace& map, const Call& call, Value& reply);
void run_getrange(const Keyspace& map, const Call& call, Value& reply);
void run_setrange(Keyspace& map, const Call& call, Value& reply);

// float_command.cc
void run_incrbyfloat(Keyspace& map, const Call& call, Value& reply);

// script_commands.cc. If the reply of a script exceeds the call's budget, the script is undone.
void run_eval(Keyspace& map, const Call& call, Value& reply);
void run_script(Keyspace& map, const Call& call, Value& reply);

}  // namespace steward::kv
