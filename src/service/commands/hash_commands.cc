// These commands set the fields of a hash.

#include <string>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"
#include "service/request/long_float.h"

namespace steward::kv {
namespace {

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
constexpr CommandSpec kHashCommands[] = {
  {"hincrby", 4, run_hincrby, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kReadsAndUpdates, Members::kOne, Effect::kUpdates), kLongReply, Work::kDescents,
   event("hincrby"),
   {"2.0.0", "O(log N)", "Adds an integer to a field"}},
  {"hincrbyfloat", 4, run_hincrbyfloat, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kReadsAndUpdates, Members::kOne, Effect::kUpdates), kLongReply, Work::kDescents,
   event("hincrbyfloat"),
   {"2.6.0", "O(log N)", "Adds a number to a field"}},
  {"hmset", -4, run_hmset, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kUpdates, Members::kBeforeValues, Effect::kOverwrites), kShortReply, Work::kDescents,
   event("hset"),
   {"2.0.0", "O(M log N) for M members", "Sets fields"}},
  {"hset", -4, run_hset, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kUpdates, Members::kBeforeValues, Effect::kOverwrites), kShortReply, Work::kDescents,
   event("hset"),
   {"2.0.0", "O(M log N) for M members", "Sets fields, and counts the new ones"}},
  {"hsetnx", 4, run_hsetnx, Feature::kCollections, kOnHashes, {kWrite, kDenyOom, kFast},
   members(kInserts, Members::kOne, Effect::kUpdates), kShortReply, Work::kDescents, event("hset"),
   {"2.0.0", "O(log N)", "Sets a field if it is missing"}},
};
// clang-format on

}  // namespace row

CommandGroup hash_commands() { return row::kHashCommands; }

}  // namespace steward::kv
