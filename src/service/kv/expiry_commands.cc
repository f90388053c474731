// The commands that set and read deadlines.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "service/kv/command_table.h"
#include "service/kv/later_commands.h"
#include "service/kv/set_options.h"
#include "service/kv/storing.h"

namespace steward::kv {
namespace {

constexpr std::size_t kLongestQuotedOption = 64;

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

}  // namespace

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

// A key whose deadline only the client's clock has passed has a time to live of 0.
void run_ttl(const Keyspace& map, const Call& call, Value& reply) {
  if (!map.length(key_of(call))) return set_integer(reply, -2);
  const auto deadline = map.deadline(key_of(call));
  if (!deadline) return set_integer(reply, -1);
  const TimeUnit unit = unit_of_command(call);
  const UnixMs left = *deadline - std::min(*deadline, unit.is_relative ? time_of(map, call) : 0);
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
  const UnixMs now = time_of(map, call);
  reply.mutable_array()->add_values()->set_bulk(std::to_string(now / 1000));
  reply.mutable_array()->add_values()->set_bulk(std::to_string(now % 1000 * 1000));
}

}  // namespace steward::kv
