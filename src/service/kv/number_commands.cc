// These commands add to values that are numbers.

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

#include "service/kv/command_groups.h"
#include "service/kv/long_float.h"
#include "service/kv/storing.h"

namespace steward::kv {
namespace {

void run_incrbyfloat(Keyspace& map, const Call& call, Value& reply) {
  call.work += kPricePerSum;
  if (!check_string(map, call, reply)) return;
  const bool is_short = map.length(key_of(call)) <= kLongestNumber;
  const Bytes before = is_short ? map.get(key_of(call)).value_or("0") : Bytes();
  if (!is_float(before) || !is_float(call.command.args(2))) return set_error(reply, kNotAFloat);
  const auto sum = add_floats(before, call.command.args(2));
  if (!sum) return set_error(reply, kSumNotFinite);
  if (store(map, key_of(call), *sum, reply)) reply.set_bulk(*sum);
}

// INCR and its family: adds `change` to the integer at the key.
void change_integer(Keyspace& map, const Call& call, std::int64_t change, Value& reply) {
  constexpr std::size_t kLongestInteger = 20;
  if (!check_string(map, call, reply)) return;
  if (map.length(key_of(call)) > kLongestInteger) return set_error(reply, kNotAnInteger);
  const auto old_value = parse_integer(map.get(key_of(call)).value_or("0"));
  if (!old_value) return set_error(reply, kNotAnInteger);
  std::int64_t value = 0;
  if (__builtin_add_overflow(*old_value, change, &value)) {
    return set_error(reply, "ERR increment or decrement would overflow");
  }
  if (store(map, key_of(call), std::to_string(value), reply)) set_integer(reply, value);
}

void run_incr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, 1, reply);
}

void run_decr(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, -1, reply);
}

void run_incrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  change_integer(map, call, *change, reply);
}

void run_decrby(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  if (*change == std::numeric_limits<std::int64_t>::min()) {
    return set_error(reply, "ERR decrement would overflow");
  }
  change_integer(map, call, -*change, reply);
}

constexpr auto kNumberCommands = std::to_array<CommandSpec>({
    one_key({.name = "decr",
             .arity = 2,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Subtracts one from an integer value",
             .complexity = "O(log N)",
             .write = run_decr}),
    one_key({.name = "decrby",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Subtracts a number from an integer value",
             .complexity = "O(log N)",
             .write = run_decrby}),
    one_key({.name = "incr",
             .arity = 2,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Adds one to an integer value",
             .complexity = "O(log N)",
             .write = run_incr}),
    one_key({.name = "incrby",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "1.0.0",
             .summary = "Adds a number to an integer value",
             .complexity = "O(log N)",
             .write = run_incrby}),
    one_key({.name = "incrbyfloat",
             .arity = 3,
             .flags = "write denyoom fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "2.6.0",
             .summary = "Adds a decimal number to a value",
             .complexity = "O(N) in the length of the value",
             .write = run_incrbyfloat,
             .feature = Feature::kMoreKeyCommands,
             .is_metered = true,
             .reply_bytes_per_argument = 128}),
});

}  // namespace

std::span<const CommandSpec> number_commands() { return kNumberCommands; }

}  // namespace steward::kv
