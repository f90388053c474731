// These commands add to values that are numbers.

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>

#include "service/commands/command_groups.h"
#include "service/commands/storing.h"
#include "service/request/long_float.h"
#include "service/request/rows.h"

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
  if (store(map, call, *sum, reply)) reply.set_bulk(*sum);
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
  if (store(map, call, std::to_string(value), reply)) set_integer(reply, value);
}

template <std::int64_t kChange>
void run_step(Keyspace& map, const Call& call, Value& reply) {
  change_integer(map, call, kChange, reply);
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

}  // namespace

namespace row {

// clang-format off
constexpr auto kNumberCommands = std::to_array<CommandSpec>({
  {"decr", 2, run_step<-1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Subtracts one from an integer value"}},
  {"decrby", 3, run_decrby, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Subtracts a number from an integer value"}},
  {"incr", 2, run_step<1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Adds one to an integer value"}},
  {"incrby", 3, run_incrby, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Adds a number to an integer value"}},
  {"incrbyfloat", 3, run_incrbyfloat, Feature::kMoreKeyCommands, kOnStrings,
   {kWrite, kDenyOom, kFast}, one_key(kReadsAndUpdates), reply_per_argument(128), Work::kMetered,
   event("incrbyfloat"),
   {"2.6.0", "O(N) in the length of the value", "Adds a decimal number to a value"}},
});
// clang-format on

}  // namespace row

std::span<const CommandSpec> number_commands() { return row::kNumberCommands; }

}  // namespace steward::kv
