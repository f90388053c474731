// These commands set and read deadlines.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "service/commands/command_groups.h"
#include "service/commands/set_options.h"
#include "service/commands/storing.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

constexpr std::size_t kLongestQuotedOption = 64;

constexpr TimeUnit kSeconds{.ms = 1000, .is_relative = true};
constexpr TimeUnit kMilliseconds{.ms = 1, .is_relative = true};
constexpr TimeUnit kUnixSeconds{.ms = 1000, .is_relative = false};
constexpr TimeUnit kUnixMilliseconds{.ms = 1, .is_relative = false};

struct ExpireConditions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  // A key without a deadline counts as living for ever.
  bool hold(std::optional<UnixMs> before, UnixMs deadline) const {
    if (!before) return !xx && !gt;
    return !nx && (!gt || deadline > *before) && (!lt || deadline < *before);
  }
};

// Returns nullopt with the error in `reply`.
std::optional<ExpireConditions> parse_conditions(const Command& command, Value& reply) {
  ExpireConditions only;
  for (int i = 3; i < command.args_size(); ++i) {
    const std::string word = lower_case(command.args(i));
    if (word != "nx" && word != "xx" && word != "gt" && word != "lt") {
      set_error(reply, "ERR Unsupported option " + quotable(command.args(i), kLongestQuotedOption));
      return std::nullopt;
    }
    only = {only.nx || word == "nx", only.xx || word == "xx", only.gt || word == "gt",
            only.lt || word == "lt"};
  }
  if (only.nx && (only.xx || only.gt || only.lt)) {
    set_error(reply, "ERR NX and XX, GT or LT options at the same time are not compatible");
  } else if (only.gt && only.lt) {
    set_error(reply, "ERR GT and LT options at the same time are not compatible");
  }
  return reply.has_error() ? std::nullopt : std::optional(only);
}

template <TimeUnit kUnit>
void run_expire(Keyspace& map, const Call& call, Value& reply) {
  const auto conditions = parse_conditions(call.command, reply);
  if (!conditions) return;
  const auto deadline = parse_deadline(map, call, call.command.args(2), kUnit, Times::kAny, reply);
  if (!deadline) return;
  const bool sets =
      map.length(key_of(call)) && conditions->hold(map.deadline(key_of(call)), *deadline);
  if (sets) expire_at(map, call, *deadline);
  set_integer(reply, sets ? 1 : 0);
}

// Only a request that does not heed its own time finds an overdue key. Its time to live is 0.
template <TimeUnit kUnit>
void run_ttl(const Keyspace& map, const Call& call, Value& reply) {
  if (!map.length(key_of(call))) return set_integer(reply, -2);
  const auto deadline = map.deadline(key_of(call));
  if (!deadline) return set_integer(reply, -1);
  UnixMs left = *deadline - std::min(*deadline, kUnit.is_relative ? time_of(map, call) : 0);
  // Agreed time can stand at a deadline that the client's time has not reached.
  const bool is_in_time = call.setting.client_time < *deadline;
  if (left == 0 && is_in_time && call.setting.rules.has(Feature::kOwnTime)) left = 1;
  const auto ms = static_cast<UnixMs>(kUnit.ms);
  set_integer(reply, static_cast<std::int64_t>((left + ms / 2) / ms));
}

template <TimeUnit kUnit>
void run_setex(Keyspace& map, const Call& call, Value& reply) {
  const auto deadline =
      parse_deadline(map, call, call.command.args(2), kUnit, Times::kPositive, reply);
  if (!deadline || !store(map, call, call.command.args(3), reply)) return;
  expire_at(map, call, *deadline);
  set_ok(reply);
}

void run_getex(Keyspace& map, const Call& call, Value& reply) {
  const auto options = parse_getex_options(call.command);
  if (!options) return set_error(reply, kSyntaxError);
  if (!map.length(key_of(call))) return set_null(reply);
  if (!check_string(map, call, reply)) return;
  std::optional<UnixMs> deadline;
  if (options->time != nullptr) {
    deadline = parse_deadline(map, call, *options->time, options->unit, Times::kPositive, reply);
    if (!deadline) return;
  }
  set_value(reply, map.get(key_of(call)));
  if (deadline) expire_at(map, call, *deadline);
  if (options->persists && map.deadline(key_of(call))) map.set_deadline(key_of(call), std::nullopt);
}

void run_persist(Keyspace& map, const Call& call, Value& reply) {
  const bool has_deadline = map.length(key_of(call)) && map.deadline(key_of(call));
  if (has_deadline) map.set_deadline(key_of(call), std::nullopt);
  set_integer(reply, has_deadline ? 1 : 0);
}

void run_time(const Keyspace& map, const Call& call, Value& reply) {
  const UnixMs now = std::max(time_of(map, call), call.setting.sender_time);
  reply.mutable_array()->add_values()->set_bulk(std::to_string(now / 1000));
  reply.mutable_array()->add_values()->set_bulk(std::to_string(now % 1000 * 1000));
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kExpiryCommands[] = {
  {"expire", -3, run_expire<kSeconds>, Feature::kExpiry, kOnKeys, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(log N)", "Sets a key's time to live in seconds"}},
  {"expireat", -3, run_expire<kUnixSeconds>, Feature::kExpiry, kOnKeys, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kPlain, kNoEvent,
   {"1.2.0", "O(log N)", "Sets a key's deadline in Unix seconds"}},
  {"expiretime", 2, run_ttl<kUnixSeconds>, Feature::kExpiry, kOnKeys, {kReadOnly, kFast},
   one_key(kReads), kShortReply, Work::kPlain, kNoEvent,
   {"7.0.0", "O(log N)", "Returns a key's deadline in Unix seconds"}},
  {"getex", -2, run_getex, Feature::kExpiry, kOnStrings, {kWrite, kFast},
   one_key(kReadsAndUpdates), kValuesReply, Work::kPlain, kPersistEvent,
   {"6.2.0", "O(log N)", "Returns a value, and sets or removes its deadline"}},
  {"persist", 2, run_persist, Feature::kExpiry, kOnKeys, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kPlain, kPersistEvent,
   {"2.2.0", "O(log N)", "Removes a key's deadline"}},
  {"pexpire", -3, run_expire<kMilliseconds>, Feature::kExpiry, kOnKeys, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kPlain, kNoEvent,
   {"2.6.0", "O(log N)", "Sets a key's time to live in milliseconds"}},
  {"pexpireat", -3, run_expire<kUnixMilliseconds>, Feature::kExpiry, kOnKeys, {kWrite, kFast},
   one_key(kUpdates), kShortReply, Work::kPlain, kNoEvent,
   {"2.6.0", "O(log N)", "Sets a key's deadline in Unix milliseconds"}},
  {"pexpiretime", 2, run_ttl<kUnixMilliseconds>, Feature::kExpiry, kOnKeys, {kReadOnly, kFast},
   one_key(kReads), kShortReply, Work::kPlain, kNoEvent,
   {"7.0.0", "O(log N)", "Returns a key's deadline in Unix milliseconds"}},
  {"psetex", 4, run_setex<kMilliseconds>, Feature::kExpiry, kOnStrings, {kWrite, kDenyOom},
   one_key(kOverwrites), kShortReply, Work::kPlain, event("set"),
   {"2.6.0", "O(log N)", "Sets a value with a time to live in milliseconds"}},
  {"pttl", 2, run_ttl<kMilliseconds>, Feature::kExpiry, kOnKeys, {kReadOnly, kFast},
   one_key(kReads), kShortReply, Work::kPlain, kNoEvent,
   {"2.6.0", "O(log N)", "Returns a key's time to live in milliseconds"}},
  {"setex", 4, run_setex<kSeconds>, Feature::kExpiry, kOnStrings, {kWrite, kDenyOom},
   one_key(kOverwrites), kShortReply, Work::kPlain, event("set"),
   {"2.0.0", "O(log N)", "Sets a value with a time to live in seconds"}},
  {"time", 1, run_time, Feature::kExpiry, kOnServer, {kLoading, kStale, kFast},
   on(Target::kClock), kShortReply, Work::kPlain, kNoEvent,
   {"2.6.0", "O(1)", "Returns the time from which deadlines count"}},
  {"ttl", 2, run_ttl<kSeconds>, Feature::kExpiry, kOnKeys, {kReadOnly, kFast},
   one_key(kReads), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(log N)", "Returns a key's time to live in seconds"}},
};
// clang-format on

}  // namespace row

CommandGroup expiry_commands() { return row::kExpiryCommands; }

}  // namespace steward::kv
