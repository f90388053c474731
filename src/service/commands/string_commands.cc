// These commands read and write values as strings of bytes, which may spell numbers.

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "service/commands/command_groups.h"
#include "service/commands/revisions.h"
#include "service/commands/set_options.h"
#include "service/commands/storing.h"
#include "service/data/keyspace.h"
#include "service/request/long_float.h"
#include "service/request/reply.h"
#include "service/request/words.h"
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

// An error is in `reply`.
bool condition_holds(const Keyspace& map, const Call& call, const SetOptions& options,
                     Value& reply) {
  const Bytes& key = key_of(call);
  if (options.only_at_revision != nullptr) {
    return has_revision(map, call, *options.only_at_revision, reply);
  }
  if (options.only_equal_to != nullptr) return has_value(map, key, *options.only_equal_to);
  return !options.is_conditional() || map.length(key).has_value() == options.only_present;
}

void run_get(const Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  if (encoded_bytes(map, key_of(call)) > call.reply_budget)
    return call.meet(Limit::kReplyTooLarge, reply);
  set_value(reply, map.get(key_of(call)));
}

void run_mget(const Keyspace& map, const Call& call, Value& reply) {
  std::size_t bytes = 0;
  for (int i = 1; i < call.command.args_size(); ++i) {
    const Bytes& key = call.command.args(i);
    bytes += field_bytes(map.is_collection(key) ? field_bytes(0) : encoded_bytes(map, key));
  }
  if (field_bytes(bytes) > call.reply_budget) return call.meet(Limit::kReplyTooLarge, reply);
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
  const std::size_t length = map.length(key_of(call)).value_or(0);
  // Only the range is read, but the price of the whole value is part of the rules.
  charge_for_value(call, length);
  const auto place = [length](std::int64_t given) {
    const auto from = static_cast<std::int64_t>(given < 0 ? length : 0);
    return static_cast<std::size_t>(std::max<std::int64_t>(from + given, 0));
  };
  const std::size_t first = place(*start);
  const std::size_t last = place(*end);
  const bool is_empty = (*start < 0 && *end < *start) || first > last || first >= length;
  reply.set_bulk(is_empty ? Bytes() : map.get(key_of(call), first, last - first + 1).value_or(""));
}

void refine_set(const Command& command, Rules rules, Form& form) {
  if (command.args_size() == 3) return;
  // Reservations are replicated, and they count this word even where it is not an option.
  const auto is_get = [](const Bytes& word) {
    return word.size() == 3 && lower_case(word) == "get";
  };
  if (std::any_of(command.args().begin() + 3, command.args().end(), is_get)) {
    form.reply = row::kValuesReply;
  }
  Use& use = form.of_first_key;
  use.effect = Effect::kUpdates;
  const auto options = parse_set_options(command, Rules::newest());
  if (!options) return;
  if (options->only_at_revision != nullptr) {
    if (!rules.has(Feature::kKeyHistory)) return;
    form.past = Past::kRevision;
  }
  const bool compares = options->compares();
  form.is_newer = compares || options->time != nullptr || options->keeps_deadline;
  use.needs.read = options->get || compares;
  if (options->is_conditional()) {
    use.declines = options->only_new && options->get ? Declines::kWithValue : Declines::kWithNull;
  } else if (!options->get && !options->keeps_deadline && rules.has(Feature::kExpiry)) {
    use.effect = Effect::kOverwrites;
  }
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
  const bool refused = !condition_holds(map, call, *options, reply);
  if (reply.has_error()) return;
  if (options->get || refused)
    set_value(reply, options->get ? map.get(key_of(call)) : std::nullopt);
  if (refused || !store(map, call, call.command.args(2), reply)) return;
  if (deadline) {
    expire_at(map, call, *deadline);
  } else if (!options->keeps_deadline) {
    map.set_deadline(key_of(call), std::nullopt);
  }
  if (!options->get) set_ok(reply);
}

void run_setnx(Keyspace& map, const Call& call, Value& reply) {
  if (map.length(key_of(call))) return set_integer(reply, 0);
  if (store(map, call, call.command.args(2), reply)) set_integer(reply, 1);
}

void run_getset(Keyspace& map, const Call& call, Value& reply) {
  if (!check_string(map, call, reply)) return;
  set_value(reply, map.get(key_of(call)));
  if (store(map, call, call.command.args(2), reply)) map.set_deadline(key_of(call), std::nullopt);
}

void run_mset(Keyspace& map, const Call& call, Value& reply) {
  if (call.command.args_size() % 2 == 0) {
    return set_error(reply, "ERR wrong number of arguments for 'mset' command");
  }
  std::vector<Keyspace::Pair> pairs;
  for (int i = 1; i < call.command.args_size(); i += 2) {
    pairs.emplace_back(call.command.args(i), call.command.args(i + 1));
  }
  if (!store(map, call, pairs, reply)) return;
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
  if (size > limits::kMaxValueBytes) return call.meet(Limit::kValueTooLarge, reply);
  const std::size_t added = suffix.size() + (length ? 0 : key_of(call).size());
  if (!map.has_room(added)) return call.meet(Limit::kOutOfMemory, reply);
  if (!map.append(key_of(call), suffix)) return call.meet(Limit::kPageFull, reply);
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
  if (first + part.size() > limits::kMaxValueBytes) return call.meet(Limit::kValueTooLarge, reply);
  Bytes value = map.get(key_of(call)).value_or("");
  value.resize(std::max(value.size(), first + part.size()));
  value.replace(first, part.size(), part);
  charge_for_value(call, value.size());
  if (store(map, call, value, reply)) set_integer(reply, std::ssize(value));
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

// --- values that are numbers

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

template <std::int64_t kSign>
void run_change_by(Keyspace& map, const Call& call, Value& reply) {
  const auto change = parse_integer(call.command.args(2));
  if (!change) return set_error(reply, kNotAnInteger);
  if (kSign < 0 && *change == std::numeric_limits<std::int64_t>::min()) {
    return set_error(reply, "ERR decrement would overflow");
  }
  change_integer(map, call, kSign * *change, reply);
}

}  // namespace

namespace row {

constexpr Use kCreates{Effect::kUpdates, {.write = true}, "OW insert", Declines::kWithZero};
constexpr Use kTakes{Effect::kTakes, kReadAndWrite, "RW access delete", Declines::kWithNull};
constexpr Use kSets{Effect::kOverwrites, {.write = true}, "RW access update variable_flags"};

// clang-format off
constexpr CommandSpec kStringCommands[] = {
  {"append", 3, run_append, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kInserts), kShortReply, Work::kAppend, event("append"),
   {"2.0.0", "O(N) in the length of what is added",
    "Adds bytes to the end of a value; a missing key counts as empty"}},
  {"decr", 2, run_step<-1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Subtracts one from an integer value"}},
  {"decrby", 3, run_change_by<-1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Subtracts a number from an integer value"}},
  {"delifeq", 3, run_delifeq, Feature::kConditionalWrites, kOnStrings, {kWrite, kFast},
   one_key(kDeletesOnCondition), kShortReply, Work::kPlain, kNoEvent,
   {"9.0.0", "O(log N)", "Deletes a key if it has this value"}},
  {"get", 2, run_get, kInEveryVersion, kOnStrings, {kReadOnly, kFast},
   one_key(kReads), kValuesReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(log N)", "Returns the value of a key"}},
  {"getany", -2, run_mget, Feature::kAlternativeReads, kOnStrings, {kReadOnly, kFast},
   many_keys(kReads, Target::kAlternativeKeys), kValuesReply, Work::kPlain, kNoEvent,
   {"7.0.0", "O(M log N) for M keys",
    "Returns the values of several keys, of which the next write needs only one"}},
  {"getdel", 2, run_getdel, kInEveryVersion, kOnStrings, {kWrite, kFast},
   one_key(kTakes), kValuesReply, Work::kPlain, kNoEvent,
   {"6.2.0", "O(log N)", "Returns the value of a key and deletes the key"}},
  {"getrange", 4, run_getrange, Feature::kMoreKeyCommands, kOnStrings, {kReadOnly},
   one_key(kReads), kValuesReply, Work::kMetered, kNoEvent,
   {"2.4.0", "O(N) in the length of the value", "Returns a part of a value"}},
  {"getset", 3, run_getset, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kValuesReply, Work::kPlain, event("set"),
   {"1.0.0", "O(log N)", "Sets a value and returns the one before it"}},
  {"incr", 2, run_step<1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Adds one to an integer value"}},
  {"incrby", 3, run_change_by<1>, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kReadsAndUpdates), kShortReply, Work::kPlain, event("incrby"),
   {"1.0.0", "O(log N)", "Adds a number to an integer value"}},
  {"incrbyfloat", 3, run_incrbyfloat, Feature::kMoreKeyCommands, kOnStrings,
   {kWrite, kDenyOom, kFast}, one_key(kReadsAndUpdates), reply_per_argument(128), Work::kMetered,
   event("incrbyfloat"),
   {"2.6.0", "O(N) in the length of the value", "Adds a decimal number to a value"}},
  {"mget", -2, run_mget, kInEveryVersion, kOnStrings, {kReadOnly, kFast},
   many_keys(kReads), kValuesReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(M log N) for M keys", "Returns the values of several keys"}},
  {"mset", -3, run_mset, kInEveryVersion, kOnStrings, {kWrite, kDenyOom},
   keys_with_values(kOverwrites), kShortReply, Work::kPlain, event("set"),
   {"1.0.1", "O(M log N) for M keys", "Sets several keys at once"}},
  {"msetnx", -3, run_msetnx, Feature::kMoreKeyCommands, kOnStrings, {kWrite, kDenyOom},
   keys_with_values(kCreates), kShortReply, Work::kPlain, event("set"),
   {"1.0.1", "O(M log N) for M keys", "Sets several keys if none of them exists"}},
  {"set", -3, run_set, kInEveryVersion, kOnStrings, {kWrite, kDenyOom},
   one_key(kSets), kShortReply, Work::kPlain, event("set"),
   {"1.0.0", "O(log N)", "Sets the value of a key"}, {.refine = refine_set}},
  {"setnx", 3, run_setnx, kInEveryVersion, kOnStrings, {kWrite, kDenyOom, kFast},
   one_key(kCreates), kShortReply, Work::kPlain, event("set"),
   {"1.0.0", "O(log N)", "Sets a value only if the key does not exist"}},
  {"setrange", 4, run_setrange, Feature::kMoreKeyCommands, kOnStrings, {kWrite, kDenyOom},
   one_key(kUpdates), kShortReply, Work::kMetered, event("setrange"),
   {"2.2.0", "O(N) in the length of the value", "Overwrites a part of a value"}},
  {"strlen", 2, run_strlen, kInEveryVersion, kOnStrings, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"2.2.0", "O(log N)", "Returns the length of a value"}},
};
// clang-format on

}  // namespace row

CommandGroup string_commands() { return row::kStringCommands; }

}  // namespace steward::kv
