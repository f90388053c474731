// What each command of the key-value service does; the table in command_table.cc names them. Each
// is called with a number of arguments that its arity accepts and keys and values within limits.h.
#pragma once

#include "service/kv/command_spec.h"

namespace steward::kv {

inline constexpr std::string_view kPatternTooLarge = "ERR pattern exceeds 1024 bytes";

void run_get(const Keyspace& map, const Call& call, Value& reply);
void run_exists(const Keyspace& map, const Call& call, Value& reply);
void run_mget(const Keyspace& map, const Call& call, Value& reply);
void run_strlen(const Keyspace& map, const Call& call, Value& reply);
void run_type(const Keyspace& map, const Call& call, Value& reply);
void run_dbsize(const Keyspace& map, const Call& call, Value& reply);
void run_scan(const Keyspace& map, const Call& call, Value& reply);
void run_keys(const Keyspace& map, const Call& call, Value& reply);

void run_set(Keyspace& map, const Call& call, Value& reply);
void run_del(Keyspace& map, const Call& call, Value& reply);
void run_mset(Keyspace& map, const Call& call, Value& reply);
void run_incr(Keyspace& map, const Call& call, Value& reply);
void run_decr(Keyspace& map, const Call& call, Value& reply);
void run_incrby(Keyspace& map, const Call& call, Value& reply);
void run_decrby(Keyspace& map, const Call& call, Value& reply);
void run_append(Keyspace& map, const Call& call, Value& reply);
void run_getset(Keyspace& map, const Call& call, Value& reply);
void run_getdel(Keyspace& map, const Call& call, Value& reply);
void run_setnx(Keyspace& map, const Call& call, Value& reply);
void run_flushall(Keyspace& map, const Call& call, Value& reply);

}  // namespace steward::kv
