// These commands look up, list, draw, add and remove members, most of them for several types.

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <set>
#include <string>
#include <utility>

#include "common/split_mix.h"
#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/request/glob.h"
#include "service/request/long_float.h"
#include "service/request/scan_options.h"
#include "service/request/scores.h"

namespace steward::kv {
namespace {

// Redis returns a small collection in one call, whatever COUNT says.
constexpr std::uint64_t kScannedAtOnce = 128;
constexpr std::uint64_t kMostScanned = 4096;
// Each name costs a further descent while some are stale.
constexpr std::uint64_t kMostScannedAmongStale = 1024;

void tell_length(CollectionCall& /*call*/, const std::optional<Member>& member, Value& part) {
  set_count(part, member ? member->value_length() : 0);
}

void tell_presence(CollectionCall& /*call*/, const std::optional<Member>& member, Value& part) {
  set_count(part, member ? 1 : 0);
}

void tell_value(CollectionCall& call, const std::optional<Member>& member, Value& part) {
  member ? call.set_value_of(part, *member) : set_null(part);
}

// Floyd's algorithm draws each subset of this size equally often.
std::set<std::uint64_t> draw_distinct(CollectionCall& call, const Collection& from,
                                      std::uint64_t count) {
  std::set<std::uint64_t> ranks;
  std::uint64_t seed = call.random_seed(from);
  const std::uint64_t size = from.size();
  for (std::uint64_t top = size - std::min(size, count); top < size && call.goes_on(); ++top) {
    call.charge(Draft::kPricePerStep);
    if (!ranks.insert(split_mix(seed) % (top + 1)).second) ranks.insert(top);
  }
  return ranks;
}

// A negative count allows repetitions.
void add_random_members(CollectionCall& call, const Collection& from, std::int64_t count,
                        Parts parts, Values& out) {
  const std::uint64_t size = from.size();
  if (size == 0 || std::cmp_greater_equal(count, size)) {
    return add_members(call, from, {0, size}, parts, out);
  }
  for (std::uint64_t seed = call.random_seed(from); count < 0 && call.goes_on(); ++count) {
    add_members(call, from, {split_mix(seed) % size, 1}, parts, out);
  }
  if (count <= 0) return;
  for (const std::uint64_t rank : draw_distinct(call, from, static_cast<std::uint64_t>(count))) {
    add_members(call, from, {rank, 1}, parts, out);
  }
}

void set_random_member(CollectionCall& call, const Collection& from, Value& reply) {
  if (from.empty()) return set_null(reply);
  call.set_bulk(reply, from.at(call.random_seed(from) % from.size()).name());
}

// Returns the next cursor. The members of one cursor are returned together.
std::uint64_t scan_members(CollectionCall& call, const Collection& collection, std::uint64_t cursor,
                           const ScanOptions& options, Values& out) {
  const std::uint64_t wanted =
      collection.size() <= kScannedAtOnce
          ? kScannedAtOnce
          : std::min(static_cast<std::uint64_t>(options.count), kMostScanned);
  call.charge(Draft::kPricePerStep * options.pattern.size());
  Glob glob(options.pattern);
  std::uint64_t seen = 0;
  std::uint64_t checked = 0;
  std::uint64_t bytes = 0;
  std::uint64_t next = 0;
  collection.scan(cursor, [&](const Member& member) {
    if (std::exchange(cursor, member.cursor()) != member.cursor() &&
        (seen >= wanted || checked >= kMostScannedAmongStale || bytes >= kScanBytes)) {
      next = cursor;
      return false;
    }
    const BytesView name = member.name();
    bytes += name.size() + member.value_length();
    if (collection.has_stale_names()) ++checked;
    if (collection.is_stale(member)) return true;
    ++seen;
    call.charge((2 + options.pattern.size() / 64) * name.size());
    if (options.pattern != "*" && !glob.matches(name)) return true;
    call.set_bulk(*out.add_values(), name);
    if (collection.type() == KeyType::kHash) call.set_bulk(*out.add_values(), member.value());
    if (collection.type() == KeyType::kSortedSet) {
      call.set_bulk(*out.add_values(), format_score(member.score()));
    }
    return call.goes_on();
  });
  return next;
}

void run_size(CollectionCall& call, Value& reply) { set_count(reply, call.open().size()); }

template <auto kTell>
void run_lookup(CollectionCall& call, Value& reply) {
  const Collection& collection = call.open();
  const bool is_single = call.spec().keys.members == Members::kOne;
  for (int i = 2; i < call.words() && call.goes_on(); ++i) {
    Value& part = is_single ? reply : *reply.mutable_array()->add_values();
    kTell(call, collection.find(call.member_of(collection, i)), part);
  }
}

void run_remove(CollectionCall& call, Value& reply) {
  Collection& collection = call.open();
  std::uint64_t removed = 0;
  for (int i = 2; i < call.words() && call.goes_on(); ++i) {
    if (collection.erase(call.member_of(collection, i))) ++removed;
  }
  if (removed > 0) call.changed();
  set_count(reply, removed);
}

template <Parts kParts>
void run_all_members(CollectionCall& call, Value& reply) {
  const Collection& collection = call.open();
  Values& out = kParts == Parts::kBoth              ? *reply.mutable_map()
                : call.spec().type == KeyType::kSet ? *reply.mutable_set()
                                                    : *reply.mutable_array();
  add_members(call, collection, {0, collection.size()}, kParts, out);
}

void run_random_members(CollectionCall& call, Value& reply) {
  if (call.words() == 2) return set_random_member(call, call.open(), reply);
  const KeyType type = call.spec().type;
  const bool has_values = call.words() > 3;
  if (has_values && type == KeyType::kSet) call.fail(kSyntaxError);
  const std::int64_t count = call.negatable_integer(2);
  if (has_values) {
    const std::string_view word = type == KeyType::kHash ? "withvalues" : "withscores";
    if (call.words() > 4 || !call.says(3, word)) call.fail(kSyntaxError);
    if (std::abs(count) > std::numeric_limits<std::int64_t>::max() / 2) {
      call.fail("ERR value is out of range");
    }
  }
  add_random_members(call, call.open(), count, has_values ? Parts::kBoth : Parts::kNames,
                     has_values ? *reply.mutable_pairs() : *reply.mutable_array());
}

void run_member_scan(CollectionCall& call, Value& reply) {
  const auto cursor = parse_cursor(call.command().args(2));
  if (!cursor) return call.fail(kInvalidCursor);
  const Collection& collection = call.open();
  ScanOptions options;
  if (!collection.empty() &&
      !parse_scan_options(call.command(), Scanned::kMembers, options, reply)) {
    return options.has_long_pattern ? call.fail(Limit::kPatternTooLarge) : call.fail(reply.error());
  }
  Value& next = *reply.mutable_array()->add_values();
  Values& found = *reply.mutable_array()->add_values()->mutable_array();
  next.set_bulk(std::to_string(scan_members(call, collection, *cursor, options, found)));
}

void run_sadd(CollectionCall& call, Value& reply) {
  Collection& set = call.open();
  std::uint64_t added = 0;
  for (int i = 2; i < call.words() && call.goes_on(); ++i) {
    if (set.put(call.member_of(set, i))) ++added;
  }
  if (added > 0) call.changed();
  set_count(reply, added);
}

void run_smove(CollectionCall& call, Value& reply) {
  Collection& source = call.open(1);
  if (source.empty()) return set_count(reply, 0);
  Collection& target = call.open(2);
  if (&source == &target) return set_count(reply, source.find(call.text(3)) ? 1 : 0);
  if (!source.erase(call.text(3))) return set_count(reply, 0);
  call.changed(1, "srem");
  if (target.put(call.text(3))) call.changed(2, "sadd");
  set_count(reply, 1);
}

void run_spop(CollectionCall& call, Value& reply) {
  if (call.words() > 3) call.fail(kSyntaxError);
  const bool has_count = call.words() == 3;
  const std::uint64_t count = has_count ? call.count(2) : 1;
  Collection& set = call.open();
  has_count ? static_cast<void>(reply.mutable_set()) : set_null(reply);
  const std::set<std::uint64_t> ranks = draw_distinct(call, set, count);
  for (auto rank = ranks.rbegin(); rank != ranks.rend() && call.goes_on(); ++rank) {
    call.set_bulk(has_count ? *reply.mutable_set()->add_values() : reply, set.at(*rank).name());
    set.erase(Ranks{*rank, 1});
  }
  if (!ranks.empty()) call.changed();
}

// --- setting the fields of a hash

// A missing field counts as 0. A value that is too long for a number is not read.
BytesView number_in_field(const Collection& hash, BytesView name) {
  const auto field = hash.find(name);
  if (!field) return "0";
  return field->value_length() <= kLongestNumber ? field->value() : BytesView();
}

// Returns how many of the fields are new.
std::uint64_t put_fields(CollectionCall& call, Collection& hash) {
  std::uint64_t added = 0;
  for (int i = 2; i < call.words() && call.goes_on(); i += 2) {
    call.allow_descent(hash, call.text(i).size() + call.text(i + 1).size());
    if (hash.put(call.text(i), call.text(i + 1))) ++added;
  }
  call.changed();
  return added;
}

void run_hset(CollectionCall& call, Value& reply) {
  if (call.words() % 2 == 1) call.fail("ERR " + arity_error(call.spec()));
  set_count(reply, put_fields(call, call.open()));
}

void run_hmset(CollectionCall& call, Value& reply) {
  run_hset(call, reply);
  set_ok(reply);
}

void run_hsetnx(CollectionCall& call, Value& reply) {
  Collection& hash = call.open();
  set_count(reply, hash.find(call.text(2)) ? 0 : put_fields(call, hash));
}

void run_hincrby(CollectionCall& call, Value& reply) {
  const std::int64_t change = call.integer(3);
  Collection& hash = call.open();
  const auto before = parse_integer(number_in_field(hash, call.text(2)));
  if (!before) return call.fail("ERR hash value is not an integer");
  std::int64_t sum = 0;
  if (__builtin_add_overflow(*before, change, &sum)) {
    return call.fail("ERR increment or decrement would overflow");
  }
  hash.put(call.text(2), std::to_string(sum));
  call.changed();
  set_integer(reply, sum);
}

void run_hincrbyfloat(CollectionCall& call, Value& reply) {
  call.charge(kPricePerSum);
  if (!is_float(call.text(3))) return call.fail(kNotAFloat);
  if (is_infinity(call.text(3))) return call.fail("ERR value is NaN or Infinity");
  Collection& hash = call.open();
  const BytesView before = number_in_field(hash, call.text(2));
  if (!is_float(before)) return call.fail("ERR hash value is not a float");
  const auto sum = add_floats(before, call.text(3));
  if (!sum) return call.fail(kSumNotFinite);
  hash.put(call.text(2), *sum);
  call.changed();
  reply.set_bulk(*sum);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kMemberCommands[] = {
  {"hdel", -3, run_remove, Feature::kCollections, kOnHashes, {kWrite, kFast},
   kRemovesMembers, kShortReply, Work::kDescents, event("hdel"),
   {"2.0.0", "O(M log N) for M members", "Removes fields"}},
  {"hexists", 3, run_lookup<tell_presence>, Feature::kCollections, kOnHashes, {kReadOnly, kFast},
   members(kInspects, Members::kOne, Effect::kReads), kShortReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(log N)", "Tells whether a field exists"}},
  {"hget", 3, run_lookup<tell_value>, Feature::kCollections, kOnHashes, {kReadOnly, kFast},
   members(kReads, Members::kOne, Effect::kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(log N)", "Returns the value of a field"}},
  {"hgetall", 2, run_all_members<Parts::kBoth>, Feature::kCollections, kOnHashes, {kReadOnly},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"2.0.0", "O(N)", "Returns all fields and their values"}},
  {"hincrby", 4, run_hincrby, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   kAddsToField, kLongReply, Work::kDescents, event("hincrby"),
   {"2.0.0", "O(log N)", "Adds an integer to a field"}},
  {"hincrbyfloat", 4, run_hincrbyfloat, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   kAddsToField, kLongReply, Work::kDescents, event("hincrbyfloat"),
   {"2.6.0", "O(log N)", "Adds a number to a field"}},
  {"hkeys", 2, run_all_members<Parts::kNames>, Feature::kCollections, kOnHashes, {kReadOnly},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"2.0.0", "O(N)", "Returns all fields"}},
  {"hlen", 2, run_size, Feature::kCollections, kOnHashes, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(1)", "Counts the fields"}},
  {"hmget", -3, run_lookup<tell_value>, Feature::kCollections, kOnHashes, {kReadOnly, kFast},
   members(kReads, Members::kAll, Effect::kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.0.0", "O(M log N) for M members", "Returns the values of fields"}},
  {"hmset", -4, run_hmset, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   kSetsFields, kShortReply, Work::kDescents, event("hset"),
   {"2.0.0", "O(M log N) for M members", "Sets fields"}},
  {"hrandfield", -2, run_random_members, Feature::kCollections, kOnHashes, {kReadOnly},
   one_key(kReads), kLongReply, Work::kRandomRead, kNoEvent,
   {"6.2.0", "O(M log N) for M members", "Returns random fields"}},
  {"hscan", -3, run_member_scan, Feature::kCollections, kOnHashes, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.0", "O(log N + M) for M members", "Returns the fields piece by piece"}, {.cursor_at = 2}},
  {"hset", -4, run_hset, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   kSetsFields, kShortReply, Work::kDescents, event("hset"),
   {"2.0.0", "O(M log N) for M members", "Sets fields, and counts the new ones"}},
  {"hsetnx", 4, run_hsetnx, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kInserts, Members::kOne, Effect::kUpdates), kShortReply, Work::kDescents, event("hset"),
   {"2.0.0", "O(log N)", "Sets a field if it is missing"}},
  {"hstrlen", 3, run_lookup<tell_length>, Feature::kCollections, kOnHashes, {kReadOnly, kFast},
   members(kInspects, Members::kOne, Effect::kReads), kShortReply, Work::kDescents, kNoEvent,
   {"3.2.0", "O(log N)", "Returns the length of a field's value"}},
  {"hvals", 2, run_all_members<Parts::kValues>, Feature::kCollections, kOnHashes, {kReadOnly},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"2.0.0", "O(N)", "Returns all values"}},
  {"sadd", -3, run_sadd, Feature::kCollections, kOnSets, {kWrite, kDenyOom, kFast},
   members(kInserts, Members::kAll, Effect::kOverwrites), kShortReply, Work::kDescents,
   event("sadd"),
   {"1.0.0", "O(M log N) for M members", "Adds members"}},
  {"scard", 2, run_size, Feature::kCollections, kOnSets, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kDescents, kNoEvent,
   {"1.0.0", "O(1)", "Counts the members"}},
  {"sismember", 3, run_lookup<tell_presence>, Feature::kCollections, kOnSets, {kReadOnly, kFast},
   members(kInspects, Members::kOne, Effect::kReads), kShortReply, Work::kDescents, kNoEvent,
   {"1.0.0", "O(log N)", "Tells whether a set has a member"}},
  {"smembers", 2, run_all_members<Parts::kNames>, Feature::kCollections, kOnSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"1.0.0", "O(N)", "Returns all members"}},
  {"smismember", -3, run_lookup<tell_presence>, Feature::kCollections, kOnSets, {kReadOnly, kFast},
   members(kReads, Members::kAll, Effect::kReads), kLongReply, Work::kDescents, kNoEvent,
   {"6.2.0", "O(M log N) for M members", "Tells which of these members a set has"}},
  {"smove", 4, run_smove, Feature::kCollections, kOnSets, {kWrite, kFast},
   two_keys(kPops, kInserts), kLongReply, Work::kDescents, kHandlersEvent,
   {"1.0.0", "O(log N)", "Moves a member to another set"}},
  {"spop", -2, run_spop, Feature::kCollections, kOnSets, {kWrite, kFast},
   one_key(kPops), kLongReply, Work::kRandomPop, event("spop"),
   {"1.0.0", "O(M log N) for M members", "Takes random members"}},
  {"srandmember", -2, run_random_members, Feature::kCollections, kOnSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kRandomRead, kNoEvent,
   {"1.0.0", "O(M log N) for M members", "Returns random members"}},
  {"srem", -3, run_remove, Feature::kCollections, kOnSets, {kWrite, kFast},
   kRemovesMembers, kShortReply, Work::kDescents, event("srem"),
   {"1.0.0", "O(M log N) for M members", "Removes members"}},
  {"sscan", -3, run_member_scan, Feature::kCollections, kOnSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.0", "O(log N + M) for M members", "Returns the members piece by piece"}, {.cursor_at = 2}},
  {"llen", 2, run_size, Feature::kCollections, kOnLists, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kDescents, kNoEvent,
   {"1.0.0", "O(1)", "Counts the elements"}},
  {"zcard", 2, run_size, Feature::kCollections, kOnSortedSets, {kReadOnly, kFast},
   one_key(kInspects), kShortReply, Work::kDescents, kNoEvent,
   {"1.2.0", "O(1)", "Counts the members"}},
  {"zmscore", -3, run_lookup<tell_value>, Feature::kCollections, kOnSortedSets, {kReadOnly, kFast},
   members(kReads, Members::kAll, Effect::kReads), kLongReply, Work::kDescents, kNoEvent,
   {"6.2.0", "O(M log N) for M members", "Returns the scores of members"}},
  {"zrandmember", -2, run_random_members, Feature::kCollections, kOnSortedSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kRandomRead, kNoEvent,
   {"6.2.0", "O(M log N) for M members", "Returns random members"}},
  {"zrem", -3, run_remove, Feature::kCollections, kOnSortedSets, {kWrite, kFast},
   kRemovesMembers, kShortReply, Work::kDescents, event("zrem"),
   {"1.2.0", "O(M log N) for M members", "Removes members"}},
  {"zscan", -3, run_member_scan, Feature::kCollections, kOnSortedSets, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"2.8.0", "O(log N + M) for M members", "Returns the members piece by piece"}, {.cursor_at = 2}},
  {"zscore", 3, run_lookup<tell_value>, Feature::kCollections, kOnSortedSets, {kReadOnly, kFast},
   members(kReads, Members::kOne, Effect::kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.2.0", "O(log N)", "Returns the score of a member"}},
};
// clang-format on

}  // namespace row

CommandGroup member_commands() { return row::kMemberCommands; }

}  // namespace steward::kv
