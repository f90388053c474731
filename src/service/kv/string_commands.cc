// These commands read and write values as strings of bytes.

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "service/kv/command_groups.h"
#include "service/kv/keyspace.h"
#include "service/kv/reply.h"
#include "service/kv/set_options.h"
#include "service/kv/storing.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

// Exact sizes, so that no value is copied for a reply that is then thrown away.
std::size_t field_bytes(std::size_t content) {
  return 1 + google::protobuf::io::CodedOutputStream::VarintSize64(content) + content;
}
std::size_t encoded_bytes(const Keyspace& map, BytesView key) {
  return field_bytes(map.length(key).value_or(0));
}

bool condition_holds(const Keyspace& map, BytesView key, const SetOptions& options) {
  if (options.only_equal_to != nullptr) return has_value(map, key, *options.only_equal_to);
  return !options.is_conditional() || map.length(key).has_value() == options.only_present;
}

void run_get(const Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  if (encoded_bytes(map, key_of(call)) > call.reply_budget) return set_error(reply, kReplyTooLarge);
  set_value(reply, map.get(key_of(call)));
}

void run_mget(const Keyspace& map, const Call& call, Value& reply) {
  std::size_t bytes = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    const Bytes& key = call.command.args(i);
    bytes += field_bytes(map.is_collection(key) ? field_bytes(0) : encoded_bytes(map, key));
  }
  if (field_bytes(bytes) > call.reply_budget) return set_error(reply, kReplyTooLarge);
  Values& values = *reply.mutable_array();
  for (int i = 1; i < call.command.args_size(); ++i) {
    const Bytes& key = call.command.args(i);
    set_value(*values.add_values(), map.is_collection(key) ? std::nullopt : map.get(key));
  }
}

void run_strlen(const Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  set_integer(reply, static_cast<std::int64_t>(map.length(key_of(call)).value_or(0)));
}

// Negative places count from the end, and both ends are included.
void run_getrange(const Keyspace& map, const Call& call, Value& reply) {
  const auto start = parse_integer(call.command.args(2));
  const auto end = parse_integer(call.command.args(3));
  if (!start || !end) return set_error(reply, kNotAnInteger);
  if (!check_string(map, call, reply)) return;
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

void run_set(Keyspace& map, const Call& call, Value& reply) {
  const auto options = parse_set_options(call.command, call.setting.rules);
  if (!options) return set_error(reply, kSyntaxError);
  std::optional<UnixMs> deadline;
  if (options->time != nullptr) {
    deadline = parse_deadline(map, call, *options->time, options->unit, Times::kPositive, reply);
    if (!deadline) return;
  }
  const bool reads_value = options->get || options->only_equal_to != nullptr;
  if (reads_value && !check_string(map, call, reply)) return;
  const bool refused = !condition_holds(map, key_of(call), *options);
  if (options->get || refused)
    set_value(reply, options->get ? map.get(key_of(call)) : std::nullopt);
  if (refused || !store(map, key_of(call), call.command.args(2), reply)) return;
  if (deadline) {
    expire_at(map, call, *deadline);
  } else if (!options->keeps_deadline) {
    map.set_deadline(key_of(call), std::nullopt);
  }
  if (!options->get) set_ok(reply);
}

void run_setnx(Keyspace& map, const Call& call, Value& reply) {
  if (map.length(key_of(call))) return set_integer(reply, 0);
  if (store(map, key_of(call), call.command.args(2), reply)) set_integer(reply, 1);
}

void run_getset(Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  set_value(reply, map.get(key_of(call)));
  replace(map, key_of(call), call.command.args(2), reply);
}

void run_mset(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() % 2 == 0) {
    return set_error(reply, "ERR wrong number of arguments for 'mset' command");
  }
  std::vector<Keyspace::Pair> pairs;
  for (int i = 1; i < call.command.args_size(); i += 2) {
    pairs.emplace_back(call.command.args(i), call.command.args(i + 1));
  }
  if (!store(map, pairs, reply)) return;
  for (const auto& [key, value] : pairs) map.set_deadline(key, std::nullopt);
  set_ok(reply);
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

void run_append(Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  const auto length = map.length(key_of(call));
  const Bytes& suffix = call.command.args(2);
  const std::size_t size = length.value_or(0) + suffix.size();
  if (size > limits::kMaxValueBytes) return set_error(reply, kValueTooLarge);
  const std::size_t added = suffix.size() + (length ? 0 : key_of(call).size());
  if (!map.has_room(added)) return set_error(reply, kOutOfMemory);
  if (!map.append(key_of(call), suffix)) return set_error(reply, kPageFull);
  set_integer(reply, static_cast<std::int64_t>(size));
}

void run_setrange(Keyspace& map, const Call& call, Value& reply) {
  const auto offset = parse_integer(call.command.args(2));
  const Bytes& part = call.command.args(3);
  if (!offset) return set_error(reply, kNotAnInteger);
  if (*offset < 0) return set_error(reply, "ERR offset is out of range");
  if (!check_string(map, call, reply)) return;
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

void run_getdel(Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  set_value(reply, map.get(key_of(call)));
  map.erase(key_of(call));
}

void run_delifeq(Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  const bool is_equal = has_value(map, key_of(call), call.command.args(2));
  set_integer(reply, is_equal && map.erase(key_of(call)) ? 1 : 0);
}

constexpr auto kStringCommands = std::to_array<CommandSpec>({
    one_key({.name = "append",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW insert",
             .group = "string",
             .since = "2.0.0",
             .summary = "Adds bytes to the end of a value; a missing key counts as empty",
             .complexity = "O(N) in the length of what is added",
             .write = run_append}),
    one_key({.name = "delifeq",
             .arity = 3,
             .flags = "write fast",
             .categories = "write string fast",
             .key_access = "RM delete",
             .group = "string",
             .since = "9.0.0",
             .summary = "Deletes a key if it has this value",
             .complexity = "O(log N)",
             .write = run_delifeq,
             .feature = Feature::kConditionalWrites}),
    one_key({.name = "get",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "read string fast",
             .key_access = "RO access",
             .group = "string",
             .since = "1.0.0",
             .summary = "Returns the value of a key",
             .complexity = "O(log N)",
             .read = run_get}),
    many_keys(
        {.name = "getany",
         .arity = -2,
         .flags = "readonly fast",
         .categories = "read string fast",
         .key_access = "RO access",
         .group = "string",
         .since = "7.0.0",
         .summary = "Returns the values of several keys, of which the next write needs only one",
         .complexity = "O(M log N) for M keys",
         .read = run_mget,
         .feature = Feature::kAlternativeReads},
        1),
    one_key({.name = "getdel",
             .arity = 2,
             .flags = "write fast",
             .categories = "write string fast",
             .key_access = "RW access delete",
             .group = "string",
             .since = "6.2.0",
             .summary = "Returns the value of a key and deletes the key",
             .complexity = "O(log N)",
             .write = run_getdel}),
    one_key({.name = "getrange",
             .arity = 4,
             .flags = "readonly",
             .categories = "read string slow",
             .key_access = "RO access",
             .group = "string",
             .since = "2.4.0",
             .summary = "Returns a part of a value",
             .complexity = "O(N) in the length of the value",
             .read = run_getrange,
             .feature = Feature::kMoreKeyCommands,
             .is_metered = true}),
    one_key({.name = "getset",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Sets a value and returns the one before it",
             .complexity = "O(log N)",
             .write = run_getset}),
    many_keys({.name = "mget",
               .arity = -2,
               .flags = "readonly fast",
               .categories = "read string fast",
               .key_access = "RO access",
               .group = "string",
               .since = "1.0.0",
               .summary = "Returns the values of several keys",
               .complexity = "O(M log N) for M keys",
               .read = run_mget},
              1),
    many_keys({.name = "mset",
               .arity = -3,
               .flags = "write denyoom",
               .categories = "write string slow",
               .key_access = "OW update",
               .group = "string",
               .since = "1.0.1",
               .summary = "Sets several keys at once",
               .complexity = "O(M log N) for M keys",
               .write = run_mset},
              2),
    many_keys({.name = "msetnx",
               .arity = -3,
               .flags = "write denyoom",
               .categories = "write string slow",
               .key_access = "OW insert",
               .group = "string",
               .since = "1.0.1",
               .summary = "Sets several keys if none of them exists",
               .complexity = "O(M log N) for M keys",
               .write = run_msetnx,
               .feature = Feature::kMoreKeyCommands},
              2),
    one_key({.name = "set",
             .arity = -3,
             .flags = "write denyoom",
             .categories = "write string slow",
             .key_access = "RW access update variable_flags",
             .group = "string",
             .since = "1.0.0",
             .summary = "Sets the value of a key",
             .complexity = "O(log N)",
             .write = run_set}),
    one_key({.name = "setnx",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "OW insert",
             .group = "string",
             .since = "1.0.0",
             .summary = "Sets a value only if the key does not exist",
             .complexity = "O(log N)",
             .write = run_setnx}),
    one_key({.name = "setrange",
             .arity = 4,
             .flags = "write denyoom",
             .categories = "write string slow",
             .key_access = "RW update",
             .group = "string",
             .since = "2.2.0",
             .summary = "Overwrites a part of a value",
             .complexity = "O(N) in the length of the value",
             .write = run_setrange,
             .feature = Feature::kMoreKeyCommands,
             .is_metered = true}),
    one_key({.name = "strlen",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "read string fast",
             .key_access = "RO",
             .group = "string",
             .since = "2.2.0",
             .summary = "Returns the length of a value",
             .complexity = "O(log N)",
             .read = run_strlen}),
});

}  // namespace

std::span<const CommandSpec> string_commands() { return kStringCommands; }

}  // namespace steward::kv
