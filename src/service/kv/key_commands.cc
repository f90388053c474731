// These commands count, watch, move, copy and delete keys, whatever their values are.

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "service/collections/handlers.h"
#include "service/kv/command_groups.h"
#include "service/kv/command_table.h"
#include "service/kv/storing.h"
#include "service/kv/watch.h"

namespace steward::kv {
namespace {

// The caller has checked that there is room. The source exists, and is not the target. Of a
// collection it copies only the head, so the source has to give up its nodes.
bool copy_key(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const Bytes value = map.get(key_of(call)).value_or("");
  charge_for_value(call, value.size());
  const Keyspace::Pair pair{target, value};
  if (const KeyType type = map.stored_type(key_of(call)); type != KeyType::kString) {
    map.put_collection(target, type, value, OldNodes::kDiscard);
  } else if (!map.put({&pair, 1})) {
    return set_error(reply, kPageFull), false;
  }
  map.set_deadline(target, map.deadline(key_of(call)));
  return true;
}

std::uint64_t stored_bytes(const Keyspace& map, BytesView key) {
  const auto length = map.length(key);
  return length ? key.size() + *length : 0;
}

bool has_room_for_copy(const Keyspace& map, const Call& call, bool keeps_source) {
  const Bytes& target = call.command.args(2);
  const std::uint64_t added = target.size() + map.length(key_of(call)).value_or(0);
  const std::uint64_t freed =
      stored_bytes(map, target) + (keeps_source ? 0 : stored_bytes(map, key_of(call)));
  return map.has_room(added - std::min(added, freed));
}

// Returns whether the target may be replaced. An error is in `reply`.
bool parse_copy_options(const Command& command, Value& reply) {
  bool replaces = false;
  for (int i = 3; i < command.args_size() && !reply.has_error(); ++i) {
    const std::string word = lower_case(command.args(i));
    if (word == "replace") {
      replaces = true;
    } else if (word != "db" || ++i == command.args_size()) {
      set_error(reply, kSyntaxError);
    } else if (const auto database = parse_integer(command.args(i)); database != 0) {
      set_error(reply, database ? "ERR DB index is out of range" : kNotAnInteger);
    }
  }
  return replaces;
}

void run_exists(const Keyspace& map, const Call& call, Value& reply) {
  std::int64_t found = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.length(call.command.args(i))) ++found;
  }
  set_integer(reply, found);
}

void run_type(const Keyspace& map, const Call& call, Value& reply) {
  const auto type = map.type(key_of(call));
  reply.set_simple(Bytes(type ? type_name(*type) : "none"));
}

void run_dbsize(const Keyspace& map, const Call& /*call*/, Value& reply) {
  set_integer(reply, static_cast<std::int64_t>(map.size()));
}

void run_watch(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() - 1 > kMaxWatchedByClient) return set_error(reply, kTooManyWatched);
  Bytes& versions = *reply.mutable_bulk();
  for (int i = 1; i < call.command.args_size(); ++i) {
    append_u64(versions, map.watch(call.command.args(i)));
  }
}

void run_rename(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool only_new = lower_case(call.command.args(0)) == "renamenx";
  if (!map.length(key_of(call))) return set_error(reply, "ERR no such key");
  if (only_new && map.length(target)) return set_integer(reply, 0);
  if (target != key_of(call)) {
    if (!has_room_for_copy(map, call, false)) return set_error(reply, kOutOfMemory);
    if (!copy_key(map, call, reply)) return;
    map.erase(key_of(call), OldNodes::kKeep);
  }
  only_new ? set_integer(reply, 1) : set_ok(reply);
}

void run_copy(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool replaces = parse_copy_options(call.command, reply);
  if (reply.has_error()) return;
  if (target == key_of(call)) {
    return set_error(reply, "ERR source and destination objects are the same");
  }
  if (!map.length(key_of(call)) || (!replaces && map.length(target))) return set_integer(reply, 0);
  if (map.is_collection(key_of(call))) {
    CollectionCall::write_with(run_copy_collection, map, call, reply);
    if (!reply.has_error()) map.set_deadline(target, map.deadline(key_of(call)));
    return;
  }
  if (!has_room_for_copy(map, call, true)) return set_error(reply, kOutOfMemory);
  if (copy_key(map, call, reply)) set_integer(reply, 1);
}

void run_del(Keyspace& map, const Call& call, Value& reply) {
  std::int64_t erased = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    if (map.erase(call.command.args(i))) ++erased;
  }
  set_integer(reply, erased);
}

void run_flushall(Keyspace& map, const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string mode = command.args_size() == 2 ? lower_case(command.args(1)) : "";
  if (command.args_size() > 2 || (command.args_size() == 2 && mode != "sync" && mode != "async")) {
    return set_error(reply, kSyntaxError);
  }
  map.clear();
  set_ok(reply);
}

constexpr auto kKeyCommands = std::to_array<CommandSpec>({
    {.name = "copy",
     .arity = -3,
     .flags = "write denyoom",
     .categories = "keyspace write slow",
     .first_key = 1,
     .last_key = 2,
     .key_step = 1,
     .key_access = "RW access update",
     .group = "generic",
     .since = "6.2.0",
     .summary = "Copies a value and its deadline to another key",
     .complexity = "O(N) in the length of the value",
     .write = run_copy,
     .feature = Feature::kMoreKeyCommands,
     .is_metered = true},
    {.name = "dbsize",
     .arity = 1,
     .flags = "readonly fast",
     .categories = "keyspace read fast",
     .group = "server",
     .since = "1.0.0",
     .summary = "Counts the keys",
     .complexity = "O(1)",
     .read = run_dbsize},
    many_keys({.name = "del",
               .arity = -2,
               .flags = "write",
               .categories = "keyspace write slow",
               .key_access = "RM delete",
               .group = "generic",
               .since = "1.0.0",
               .summary = "Deletes keys",
               .complexity = "O(M log N) for M keys",
               .write = run_del},
              1),
    many_keys({.name = "exists",
               .arity = -2,
               .flags = "readonly fast",
               .categories = "keyspace read fast",
               .key_access = "RO",
               .group = "generic",
               .since = "1.0.0",
               .summary = "Counts how many of the given keys exist",
               .complexity = "O(M log N) for M keys",
               .read = run_exists},
              1),
    {.name = "flushall",
     .arity = -1,
     .flags = "write",
     .categories = "keyspace write slow dangerous",
     .group = "server",
     .since = "1.0.0",
     .summary = "Deletes every key",
     .complexity = "O(N) in the number of keys",
     .write = run_flushall},
    {.name = "flushdb",
     .arity = -1,
     .flags = "write",
     .categories = "keyspace write slow dangerous",
     .group = "server",
     .since = "1.0.0",
     .summary = "Deletes every key",
     .complexity = "O(N) in the number of keys",
     .write = run_flushall,
     .feature = Feature::kMoreKeyCommands},
    {.name = "rename",
     .arity = 3,
     .flags = "write",
     .categories = "keyspace write slow",
     .first_key = 1,
     .last_key = 2,
     .key_step = 1,
     .key_access = "RW access update",
     .group = "generic",
     .since = "1.0.0",
     .summary = "Renames a key",
     .complexity = "O(N) in the length of the value",
     .write = run_rename,
     .feature = Feature::kMoreKeyCommands,
     .is_metered = true},
    {.name = "renamenx",
     .arity = 3,
     .flags = "write fast",
     .categories = "keyspace write fast",
     .first_key = 1,
     .last_key = 2,
     .key_step = 1,
     .key_access = "RW access update",
     .group = "generic",
     .since = "1.0.0",
     .summary = "Renames a key if the new name is unused",
     .complexity = "O(N) in the length of the value",
     .write = run_rename,
     .feature = Feature::kMoreKeyCommands,
     .is_metered = true},
    one_key({.name = "type",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "keyspace read fast",
             .key_access = "RO",
             .group = "generic",
             .since = "1.0.0",
             .summary = "Returns the type of a value, or none",
             .complexity = "O(log N)",
             .read = run_type}),
    many_keys({.name = "unlink",
               .arity = -2,
               .flags = "write fast",
               .categories = "keyspace write fast",
               .key_access = "RM delete",
               .group = "generic",
               .since = "4.0.0",
               .summary = "Deletes keys",
               .complexity = "O(M log N) for M keys",
               .write = run_del,
               .feature = Feature::kMoreKeyCommands},
              1),
    many_keys({.name = "watch",
               .arity = -2,
               .flags = "noscript loading stale fast allow_busy",
               .categories = "fast transaction",
               .key_access = "RO",
               .group = "transactions",
               .since = "2.2.0",
               .summary = "Makes the next EXEC depend on these keys",
               .complexity = "O(M log N) for M keys",
               .write = run_watch,
               .feature = Feature::kConditionalWrites,
               .has_no_data = true,
               .reply_bytes_per_argument = 8},
              1),
});

}  // namespace

std::span<const CommandSpec> key_commands() { return kKeyCommands; }

}  // namespace steward::kv
