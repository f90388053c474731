// The commands that watch, compare, move and copy keys, and those on parts of values.

#include <algorithm>
#include <cstdint>
#include <string>

#include "service/kv/command_table.h"
#include "service/kv/handlers.h"
#include "service/kv/later_commands.h"
#include "service/kv/storing.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// The caller has checked that there is room. The source exists, and is not the target.
bool copy_key(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const Bytes value = map.get(key_of(call)).value_or("");
  charge_for_value(call, value.size());
  const Keyspace::Pair pair{target, value};
  if (!map.put({&pair, 1})) return set_error(reply, kPageFull), false;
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

}  // namespace

void run_watch(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() - 1 > kMaxWatchedByClient) return set_error(reply, kTooManyWatched);
  Bytes& versions = *reply.mutable_bulk();
  for (int i = 1; i < call.command.args_size(); ++i) {
    append_u64(versions, map.watch(call.command.args(i)));
  }
}

void run_delifeq(Keyspace& map, const Call& call, Value& reply) {
  const bool is_equal = has_value(map, key_of(call), call.command.args(2));
  set_integer(reply, is_equal && map.erase(key_of(call)) ? 1 : 0);
}

void run_rename(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool only_new = lower_case(call.command.args(0)) == "renamenx";
  if (!map.length(key_of(call))) return set_error(reply, "ERR no such key");
  if (only_new && map.length(target)) return set_integer(reply, 0);
  if (target != key_of(call)) {
    if (!has_room_for_copy(map, call, false)) return set_error(reply, kOutOfMemory);
    if (!copy_key(map, call, reply)) return;
    map.erase(key_of(call));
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
  if (!has_room_for_copy(map, call, true)) return set_error(reply, kOutOfMemory);
  if (copy_key(map, call, reply)) set_integer(reply, 1);
}

void run_msetnx(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() % 2 == 0) {
    return set_error(reply, "ERR wrong number of arguments for 'msetnx' command");
  }
  for (int i = 1; i < call.command.args_size(); i += 2) {
    if (map.length(call.command.args(i))) return set_integer(reply, 0);
  }
  run_mset(map, call, reply);
  if (!reply.has_error()) set_integer(reply, 1);
}

// Negative places count from the end, and both ends are included.
void run_getrange(const Keyspace& map, const Call& call, Value& reply) {
  const auto start = parse_integer(call.command.args(2));
  const auto end = parse_integer(call.command.args(3));
  if (!start || !end) return set_error(reply, kNotAnInteger);
  const Bytes value = map.get(key_of(call)).value_or("");
  charge_for_value(call, value.size());
  const auto place = [&value](std::int64_t given) {
    return static_cast<std::size_t>(
        std::max<std::int64_t>(given + (given < 0 ? std::ssize(value) : 0), 0));
  };
  const std::size_t first = place(*start);
  const std::size_t last = place(*end);
  const bool is_empty = (*start < 0 && *end < *start) || first > last || first >= value.size();
  reply.set_bulk(is_empty ? Bytes() : value.substr(first, last - first + 1));
}

void run_setrange(Keyspace& map, const Call& call, Value& reply) {
  const auto offset = parse_integer(call.command.args(2));
  const Bytes& part = call.command.args(3);
  if (!offset) return set_error(reply, kNotAnInteger);
  if (*offset < 0) return set_error(reply, "ERR offset is out of range");
  if (part.empty()) {
    return set_integer(reply, static_cast<std::int64_t>(map.length(key_of(call)).value_or(0)));
  }
  const auto first = static_cast<std::size_t>(*offset);
  if (first + part.size() > limits::kMaxValueBytes) return set_error(reply, kValueTooLarge);
  Bytes value = map.get(key_of(call)).value_or("");
  value.resize(std::max(value.size(), first + part.size()));
  value.replace(first, part.size(), part);
  charge_for_value(call, value.size());
  if (store(map, key_of(call), value, reply)) set_integer(reply, std::ssize(value));
}

}  // namespace steward::kv
