#include "service/commands/set_options.h"

#include <algorithm>
#include <string>

#include "service/request/reply.h"
#include "service/request/words.h"

namespace steward::kv {
namespace {

std::optional<TimeUnit> unit_named(BytesView word) {
  if (word == "ex" || word == "exat") return TimeUnit{1000, word == "ex"};
  if (word == "px" || word == "pxat") return TimeUnit{1, word == "px"};
  return std::nullopt;
}

// As in Redis, an option may be repeated, but no two may contradict each other.
bool take_time_option(BytesView word, const Bytes* operand, SetOptions& options) {
  const auto unit = unit_named(word);
  if (!unit || operand == nullptr || options.keeps_deadline || options.persists ||
      (options.time != nullptr && options.unit != *unit)) {
    return false;
  }
  options.unit = *unit;
  options.time = operand;
  return true;
}

const Bytes* argument_after(const Command& command, int index) {
  return index + 1 < command.args_size() ? &command.args(index + 1) : nullptr;
}

// These two return how many arguments the option has taken, or 0 if it is wrong.
int take_comparison(const Bytes* operand, const Bytes* SetOptions::*field, SetOptions& options) {
  if (operand == nullptr || options.is_conditional()) return 0;
  options.*field = operand;
  return 2;
}

int take_set_option(BytesView word, const Bytes* operand, Rules rules, SetOptions& options) {
  const bool compares = options.compares();
  if (word == "nx" && !options.only_present && !compares) {
    options.only_new = true;
  } else if (word == "xx" && !options.only_new && !compares) {
    options.only_present = true;
  } else if (word == "get") {
    options.get = true;
  } else if (word == "ifeq" && rules.has(Feature::kConditionalWrites)) {
    return take_comparison(operand, &SetOptions::only_equal_to, options);
  } else if (word == "ifrev" && rules.has(Feature::kKeyHistory)) {
    return take_comparison(operand, &SetOptions::only_at_revision, options);
  } else if (word == "keepttl" && options.time == nullptr && rules.has(Feature::kExpiry)) {
    options.keeps_deadline = true;
  } else {
    return rules.has(Feature::kExpiry) && take_time_option(word, operand, options) ? 2 : 0;
  }
  return 1;
}

}  // namespace

std::optional<SetOptions> parse_set_options(const Command& command, Rules rules) {
  SetOptions options;
  for (int i = 3; i < command.args_size();) {
    const int taken =
        take_set_option(lower_case(command.args(i)), argument_after(command, i), rules, options);
    if (taken == 0) return std::nullopt;
    i += taken;
  }
  return options;
}

std::optional<SetOptions> parse_getex_options(const Command& command) {
  SetOptions options;
  for (int i = 2; i < command.args_size(); ++i) {
    const std::string word = lower_case(command.args(i));
    if (word == "persist" && options.time == nullptr) {
      options.persists = true;
    } else if (!take_time_option(word, argument_after(command, i++), options)) {
      return std::nullopt;
    }
  }
  return options;
}

UnixMs time_of(const Keyspace& map, const Call& call) {
  return std::max(map.time(), std::min(call.setting.client_time, kLatestTime));
}

std::optional<UnixMs> parse_deadline(const Keyspace& map, const Call& call, BytesView text,
                                     TimeUnit unit, Times accepted, Value& reply) {
  const auto count = parse_integer(text);
  const auto start = static_cast<std::int64_t>(unit.is_relative ? time_of(map, call) : 0);
  std::int64_t deadline = 0;
  if (!count) {
    set_error(reply, kNotAnInteger);
  } else if ((accepted == Times::kPositive && *count <= 0) ||
             __builtin_mul_overflow(*count, unit.ms, &deadline) ||
             __builtin_add_overflow(deadline, start, &deadline)) {
    set_error(reply,
              "ERR invalid expire time in '" + lower_case(call.command.args(0)) + "' command");
  } else if (call.setting.client_time == 0) {
    // Agreed time may be days behind, so the key would expire at once.
    set_error(reply, "ERR this gateway or client library is too old for deadlines: upgrade it");
  } else {
    return static_cast<UnixMs>(std::max<std::int64_t>(deadline, 0));
  }
  return std::nullopt;
}

void expire_at(Keyspace& map, const Call& call, UnixMs deadline) {
  const Bytes& key = call.command.args(1);
  if (deadline <= time_of(map, call)) {
    map.erase(key);
  } else {
    map.set_deadline(key, deadline);
  }
}

}  // namespace steward::kv
