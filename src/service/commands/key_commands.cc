// These commands count, measure, watch, move, copy and delete keys of any type.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/commands/storing.h"
#include "service/request/history_stream.h"
#include "service/request/watch.h"
#include "service/request/words.h"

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
    return call.meet(Limit::kPageFull, reply), false;
  }
  map.set_deadline(target, map.deadline(key_of(call)));
  return true;
}

// Returns false, with the error in `reply`, if a stream would get a name under which nobody can
// read it.
bool check_name_of_target(const Keyspace& map, const Call& call, Value& reply) {
  if (!prefix_of_history_stream(call.command.args(2))) return true;
  if (map.type(key_of(call)) == KeyType::kStream) set_error(reply, kNameOfHistory);
  return !reply.has_error();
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

enum class IfPresent : std::uint8_t { kReplace, kDecline };

template <IfPresent kTarget>
void run_rename(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool only_new = kTarget == IfPresent::kDecline;
  if (!map.length(key_of(call))) return set_error(reply, "ERR no such key");
  if (!check_name_of_target(map, call, reply)) return;
  if (only_new && map.length(target)) return set_integer(reply, 0);
  if (target != key_of(call)) {
    if (!has_room_for_copy(map, call, false)) return call.meet(Limit::kOutOfMemory, reply);
    if (!copy_key(map, call, reply)) return;
    map.erase(key_of(call), OldNodes::kKeep);
  }
  only_new ? set_integer(reply, 1) : set_ok(reply);
}

void run_copy_collection(CollectionCall& call, Value& reply) {
  const Collection& source = call.open(1, call.type_of(1).value());
  call.replace(2, source.type()).copy_from(source);
  call.changed(2, {});
  set_count(reply, 1);
}

void run_copy(Keyspace& map, const Call& call, Value& reply) {
  const Bytes& target = call.command.args(2);
  const bool replaces = parse_copy_options(call.command, reply);
  if (reply.has_error() || !check_name_of_target(map, call, reply)) return;
  if (target == key_of(call)) {
    return set_error(reply, "ERR source and destination objects are the same");
  }
  if (!map.length(key_of(call)) || (!replaces && map.length(target))) return set_integer(reply, 0);
  if (map.is_collection(key_of(call))) {
    CollectionCall::write(run_copy_collection, map, call, reply);
    if (!reply.has_error()) map.set_deadline(target, map.deadline(key_of(call)));
    return;
  }
  if (!has_room_for_copy(map, call, true)) return call.meet(Limit::kOutOfMemory, reply);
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
  if (map.keeps_history()) return call.meet(Limit::kHistoryIsKept, reply);
  map.clear();
  set_ok(reply);
}

// --- MEMORY USAGE

// The estimate follows from the members alone. The shape of their tree also depends on overwritten
// updates, so a script that saw it could have another result when the history is executed again.
std::uint64_t estimated_bytes(KeyType type, const Member& member, std::uint64_t name_bytes) {
  // These are the lengths, cursors and scores that a collection stores beside a member.
  constexpr std::uint64_t kBesideElement = 2;
  constexpr std::uint64_t kBesideName = 8;
  constexpr std::uint64_t kBesideScoredName = 27;
  if (type == KeyType::kList || type == KeyType::kStream) {
    return kBesideElement + member.key_length() + member.value_length();
  }
  if (type == KeyType::kSortedSet) return kBesideScoredName + 2 * name_bytes;
  return kBesideName + name_bytes + member.value_length();
}

// Returns how many members to sample. An error is in `reply`.
std::uint64_t parse_samples(const Command& command, Value& reply) {
  constexpr std::uint64_t kMostSamples = 1024;
  std::uint64_t samples = 5;
  for (int i = 3; i < command.args_size() && !reply.has_error(); i += 2) {
    if (lower_case(command.args(i)) != "samples" || i + 1 == command.args_size()) {
      set_error(reply, kSyntaxError);
    } else if (const auto count = parse_integer(command.args(i + 1)); count && *count >= 0) {
      samples = static_cast<std::uint64_t>(*count);
    } else {
      set_error(reply, count ? kSyntaxError : kNotAnInteger);
    }
  }
  return samples == 0 ? kMostSamples : std::min(samples, kMostSamples);
}

// The samples are evenly spaced. A long name has to be read whole, so those end the sampling early.
void run_collection_usage(CollectionCall& call, Value& reply) {
  constexpr std::uint64_t kMostNameBytes = 1 << 20;
  const Collection& collection = call.open(2, call.type_of(2).value());
  const std::uint64_t size = collection.size();
  const std::uint64_t wanted = std::min(size, parse_samples(call.command(), reply));
  const bool has_names =
      collection.type() != KeyType::kList && collection.type() != KeyType::kStream;
  std::uint64_t taken = 0;
  std::uint64_t bytes = 0;
  for (std::uint64_t read = 0; taken < wanted && read < kMostNameBytes && call.goes_on(); ++taken) {
    const Member member = collection.at((2 * taken + 1) * size / (2 * wanted));
    const std::uint64_t name_bytes = has_names ? member.name().size() : 0;
    read += name_bytes;
    bytes += estimated_bytes(collection.type(), member, name_bytes);
  }
  if (taken > 0) set_count(reply, call.text(2).size() + bytes * size / taken);
}

void run_memory(const Keyspace& map, const Call& call, Value& reply) {
  if (lower_case(call.command.args(1)) != "usage") {
    return set_error(reply, "ERR unknown subcommand '" + quotable(call.command.args(1), 128) +
                                "': Steward supports only MEMORY USAGE");
  }
  parse_samples(call.command, reply);
  if (reply.has_error()) return;
  const Bytes& key = call.command.args(2);
  if (map.is_collection(key)) return CollectionCall::read(run_collection_usage, map, call, reply);
  const auto length = map.length(key);
  length ? set_count(reply, key.size() + *length) : set_null(reply);
}

}  // namespace

namespace row {

constexpr Subject kOnWholeStore = kOnServer + Category::kKeyspace + Category::kDangerous;
// COMMAND shows both keys of COPY and RENAME as one range.
constexpr Use kCopiesFrom{Effect::kReads, {.read = true}, kReadsAndUpdates.shown};
constexpr Use kCopiesTo{Effect::kUpdates, {.write = true}, kReadsAndUpdates.shown};

// clang-format off
constexpr CommandSpec kKeyCommands[] = {
  {"copy", -3, run_copy, Feature::kMoreKeyCommands, kOnKeys, {kWrite, kDenyOom},
   two_keys(kCopiesFrom, kCopiesTo), kShortReply, Work::kMetered, kCopyEvent,
   {"6.2.0", "O(N) in the length of the value", "Copies a value and its deadline to another key"}},
  {"dbsize", 1, run_dbsize, kInEveryVersion, kOnServer + Category::kKeyspace, {kReadOnly, kFast},
   on(Target::kAllKeys), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(1)", "Counts the keys"}},
  {"del", -2, run_del, kInEveryVersion, kOnKeys, {kWrite},
   many_keys(kDeletes), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(M log N) for M keys", "Deletes keys"}},
  {"exists", -2, run_exists, kInEveryVersion, kOnKeys, {kReadOnly, kFast},
   many_keys(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(M log N) for M keys", "Counts how many of the given keys exist"}},
  {"flushall", -1, run_flushall, kInEveryVersion, kOnWholeStore, {kWrite},
   on(Target::kAllKeys), kShortReply, Work::kFlush, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Deletes every key"}},
  {"flushdb", -1, run_flushall, Feature::kMoreKeyCommands, kOnWholeStore, {kWrite},
   on(Target::kAllKeys), kShortReply, Work::kFlush, kNoEvent,
   {"1.0.0", "O(N) in the number of keys", "Deletes every key"}},
  {"memory", -3, run_memory, Feature::kInspectionCommands, kOnServer, {kReadOnly},
   key_after_subcommand(kInspects), kShortReply, Work::kMetered, kNoEvent,
   {"4.0.0", "O(M log N) for M samples", "Estimates how many bytes a key and its value take"},
   {.subcommands = "usage"}},
  {"rename", 3, run_rename<IfPresent::kReplace>, Feature::kMoreKeyCommands, kOnKeys, {kWrite},
   two_keys(kReadsAndUpdates, kCopiesTo), kShortReply, Work::kMetered, kRenameEvents,
   {"1.0.0", "O(N) in the length of the value", "Renames a key"}},
  {"renamenx", 3, run_rename<IfPresent::kDecline>, Feature::kMoreKeyCommands, kOnKeys,
   {kWrite, kFast}, two_keys(kReadsAndUpdates, kCopiesTo), kShortReply, Work::kMetered,
   kRenameEvents,
   {"1.0.0", "O(N) in the length of the value", "Renames a key if the new name is unused"}},
  {"touch", -2, run_exists, Feature::kInspectionCommands, kOnKeys, {kReadOnly, kFast},
   many_keys(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"3.2.1", "O(M log N) for M keys", "Counts keys like EXISTS, because they have no access time"}},
  {"type", 2, run_type, kInEveryVersion, kOnKeys, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kPlain, kNoEvent,
   {"1.0.0", "O(log N)", "Returns the type of a value, or none"}},
  {"unlink", -2, run_del, Feature::kMoreKeyCommands, kOnKeys, {kWrite, kFast},
   many_keys(kDeletes), kShortReply, Work::kPlain, kNoEvent,
   {"4.0.0", "O(M log N) for M keys", "Deletes keys"}},
  {"watch", -2, run_watch, Feature::kConditionalWrites, kOnTransactions,
   {kNoScript, kLoading, kStale, kFast, kAllowBusy}, many_keys(kInspects, Target::kVersionsOfKeys),
   reply_per_argument(8), Work::kPlain, kNoEvent,
   {"2.2.0", "O(M log N) for M keys", "Makes the next EXEC depend on these keys"}},
};
// clang-format on

}  // namespace row

CommandGroup key_commands() { return row::kKeyCommands; }

}  // namespace steward::kv
