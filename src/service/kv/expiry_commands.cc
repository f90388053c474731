// These commands set and read deadlines.

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "service/kv/command_groups.h"
#include "service/kv/command_table.h"
#include "service/kv/set_options.h"
#include "service/kv/storing.h"

namespace steward::kv {
namespace {

constexpr std::size_t kLongestQuotedOption = 64;

// The command's name gives the unit: "p…" is milliseconds, and "…at" or "…time" counts from 1970.
TimeUnit unit_of_command(const Call& call) {
  const std::string name = lower_case(call.command.args(0));
  return {name.starts_with('p') ? 1 : 1000, !name.ends_with("at") && !name.ends_with("time")};
}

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

void run_expire(Keyspace& map, const Call& call, Value& reply) {
  const auto conditions = parse_conditions(call.command, reply);
  if (!conditions) return;
  const auto deadline =
      parse_deadline(map, call, call.command.args(2), unit_of_command(call), Times::kAny, reply);
  if (!deadline) return;
  const bool sets =
      map.length(key_of(call)) && conditions->hold(map.deadline(key_of(call)), *deadline);
  if (sets) expire_at(map, call, *deadline);
  set_integer(reply, sets ? 1 : 0);
}

// Only a request that does not heed its own time finds an overdue key. Its time to live is 0.
void run_ttl(const Keyspace& map, const Call& call, Value& reply) {
  if (!map.length(key_of(call))) return set_integer(reply, -2);
  const auto deadline = map.deadline(key_of(call));
  if (!deadline) return set_integer(reply, -1);
  const TimeUnit unit = unit_of_command(call);
  UnixMs left = *deadline - std::min(*deadline, unit.is_relative ? time_of(map, call) : 0);
  // Agreed time can stand at a deadline that the client's time has not reached.
  const bool is_in_time = call.setting.client_time < *deadline;
  if (left == 0 && is_in_time && call.setting.rules.has(Feature::kOwnTime)) left = 1;
  const auto ms = static_cast<UnixMs>(unit.ms);
  set_integer(reply, static_cast<std::int64_t>((left + ms / 2) / ms));
}

void run_setex(Keyspace& map, const Call& call, Value& reply) {
  const auto deadline = parse_deadline(map, call, call.command.args(2), unit_of_command(call),
                                       Times::kPositive, reply);
  if (!deadline || !store(map, key_of(call), call.command.args(3), reply)) return;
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

constexpr auto kExpiryCommands = std::to_array<CommandSpec>({
    one_key({.name = "expire",
             .arity = -3,
             .flags = "write fast",
             .categories = "keyspace write fast",
             .key_access = "RW update",
             .group = "generic",
             .since = "1.0.0",
             .summary = "Sets a key's time to live in seconds",
             .complexity = "O(log N)",
             .write = run_expire,
             .feature = Feature::kExpiry}),
    one_key({.name = "expireat",
             .arity = -3,
             .flags = "write fast",
             .categories = "keyspace write fast",
             .key_access = "RW update",
             .group = "generic",
             .since = "1.2.0",
             .summary = "Sets a key's deadline in Unix seconds",
             .complexity = "O(log N)",
             .write = run_expire,
             .feature = Feature::kExpiry}),
    one_key({.name = "expiretime",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "keyspace read fast",
             .key_access = "RO access",
             .group = "generic",
             .since = "7.0.0",
             .summary = "Returns a key's deadline in Unix seconds",
             .complexity = "O(log N)",
             .read = run_ttl,
             .feature = Feature::kExpiry}),
    one_key({.name = "getex",
             .arity = -2,
             .flags = "write fast",
             .categories = "write string fast",
             .key_access = "RW access update",
             .group = "string",
             .since = "6.2.0",
             .summary = "Returns a value, and sets or removes its deadline",
             .complexity = "O(log N)",
             .write = run_getex,
             .feature = Feature::kExpiry}),
    one_key({.name = "persist",
             .arity = 2,
             .flags = "write fast",
             .categories = "keyspace write fast",
             .key_access = "RW update",
             .group = "generic",
             .since = "2.2.0",
             .summary = "Removes a key's deadline",
             .complexity = "O(log N)",
             .write = run_persist,
             .feature = Feature::kExpiry}),
    one_key({.name = "pexpire",
             .arity = -3,
             .flags = "write fast",
             .categories = "keyspace write fast",
             .key_access = "RW update",
             .group = "generic",
             .since = "2.6.0",
             .summary = "Sets a key's time to live in milliseconds",
             .complexity = "O(log N)",
             .write = run_expire,
             .feature = Feature::kExpiry}),
    one_key({.name = "pexpireat",
             .arity = -3,
             .flags = "write fast",
             .categories = "keyspace write fast",
             .key_access = "RW update",
             .group = "generic",
             .since = "2.6.0",
             .summary = "Sets a key's deadline in Unix milliseconds",
             .complexity = "O(log N)",
             .write = run_expire,
             .feature = Feature::kExpiry}),
    one_key({.name = "pexpiretime",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "keyspace read fast",
             .key_access = "RO access",
             .group = "generic",
             .since = "7.0.0",
             .summary = "Returns a key's deadline in Unix milliseconds",
             .complexity = "O(log N)",
             .read = run_ttl,
             .feature = Feature::kExpiry}),
    one_key({.name = "psetex",
             .arity = 4,
             .flags = "write denyoom",
             .categories = "write string slow",
             .key_access = "OW update",
             .group = "string",
             .since = "2.6.0",
             .summary = "Sets a value with a time to live in milliseconds",
             .complexity = "O(log N)",
             .write = run_setex,
             .feature = Feature::kExpiry}),
    one_key({.name = "pttl",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "keyspace read fast",
             .key_access = "RO access",
             .group = "generic",
             .since = "2.6.0",
             .summary = "Returns a key's time to live in milliseconds",
             .complexity = "O(log N)",
             .read = run_ttl,
             .feature = Feature::kExpiry}),
    one_key({.name = "setex",
             .arity = 4,
             .flags = "write denyoom",
             .categories = "write string slow",
             .key_access = "OW update",
             .group = "string",
             .since = "2.0.0",
             .summary = "Sets a value with a time to live in seconds",
             .complexity = "O(log N)",
             .write = run_setex,
             .feature = Feature::kExpiry}),
    {.name = "time",
     .arity = 1,
     .flags = "loading stale fast",
     .categories = "fast",
     .group = "server",
     .since = "2.6.0",
     .summary = "Returns the time from which deadlines count",
     .complexity = "O(1)",
     .read = run_time,
     .feature = Feature::kExpiry,
     .has_no_data = true},
    one_key({.name = "ttl",
             .arity = 2,
             .flags = "readonly fast",
             .categories = "keyspace read fast",
             .key_access = "RO access",
             .group = "generic",
             .since = "1.0.0",
             .summary = "Returns a key's time to live in seconds",
             .complexity = "O(log N)",
             .read = run_ttl,
             .feature = Feature::kExpiry}),
});

}  // namespace

std::span<const CommandSpec> expiry_commands() { return kExpiryCommands; }

}  // namespace steward::kv
