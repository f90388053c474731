// These commands take members from an end of a list or a sorted set. The blocking ones make one
// attempt, and leave the waiting to the gateway.

#include <algorithm>
#include <utility>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"

namespace steward::kv {
namespace {

bool is_of_lists(const CollectionCall& call) { return call.spec().type == KeyType::kList; }

bool pops_upper_end(const CollectionCall& call) {
  return call.spec().keys.of_first.end == End::kUpper;
}

// Each member of a sorted set is followed by its score.
void pop_into(CollectionCall& call, int key, bool at_upper_end, std::uint64_t count, Values& out) {
  Collection& from = call.open(key);
  count = std::min(count, from.size());
  if (count == 0) return;
  const Ranks ranks{at_upper_end ? from.size() - count : 0, count, at_upper_end};
  add_members(call, from, ranks, is_of_lists(call) ? Parts::kNames : Parts::kBoth, out);
  if (!call.goes_on()) return;
  from.erase(ranks);
  if (is_of_lists(call)) return call.changed(key, at_upper_end ? "rpop" : "lpop");
  call.changed(key, at_upper_end ? "zpopmax" : "zpopmin");
}

// Finds the first key with members, and begins the reply with it.
std::optional<int> choose_key(CollectionCall& call, int first, int end, Value& reply) {
  call.check_timeout();
  for (int key = first; key < end && call.goes_on(); ++key) {
    if (call.open(key).empty()) continue;
    call.set_bulk(*reply.mutable_array()->add_values(), call.text(key));
    return key;
  }
  reply.mutable_null_array();
  return std::nullopt;
}

void run_list_pop(CollectionCall& call, Value& reply) {
  if (call.words() > 3) call.fail("ERR " + arity_error(call.spec()));
  if (call.words() == 2) {
    Values popped;
    pop_into(call, 1, pops_upper_end(call), 1, popped);
    if (popped.values().empty()) return set_null(reply);
    return reply.set_bulk(std::move(*popped.mutable_values(0)->mutable_bulk()));
  }
  const std::uint64_t count = call.count(2);
  reply.mutable_null_array();
  if (!call.open().empty()) pop_into(call, 1, pops_upper_end(call), count, *reply.mutable_array());
}

void run_sorted_pop(CollectionCall& call, Value& reply) {
  if (call.words() > 3) call.fail(kSyntaxError);
  const bool has_count = call.words() == 3;
  pop_into(call, 1, pops_upper_end(call), has_count ? call.count(2) : 1,
           has_count ? *reply.mutable_pairs() : *reply.mutable_array());
}

void run_blocking_pop(CollectionCall& call, Value& reply) {
  const auto key = choose_key(call, 1, call.words() - 1, reply);
  if (key) pop_into(call, *key, pops_upper_end(call), 1, *reply.mutable_array());
}

void run_multi_pop(CollectionCall& call, Value& reply) {
  const int first = call.spec().keys.count_at + 1;
  const std::uint64_t keys = call.count(first - 1, 1, "ERR numkeys should be greater than 0");
  if (std::cmp_greater_equal(keys, call.words() - first)) return call.fail(kSyntaxError);
  const int end = first + static_cast<int>(keys);
  const bool at_upper_end =
      is_of_lists(call) ? call.choice(end, "left", "right") : call.choice(end, "min", "max");
  const bool has_count = call.says(end + 1, "count");
  const std::uint64_t count =
      has_count ? call.count(end + 2, 1, "ERR count should be greater than 0") : 1;
  if (call.words() > end + (has_count ? 3 : 1)) call.fail(kSyntaxError);
  const auto key = choose_key(call, first, end, reply);
  if (!key) return;
  Values& out = *reply.mutable_array()->add_values()->mutable_array();
  if (is_of_lists(call)) return pop_into(call, *key, at_upper_end, count, out);
  // These pairs are nested in RESP2 too.
  Values flat;
  pop_into(call, *key, at_upper_end, count, flat);
  for (int i = 0; i < flat.values_size(); i += 2) {
    Values& pair = *out.add_values()->mutable_array();
    *pair.add_values() = flat.values(i);
    *pair.add_values() = flat.values(i + 1);
  }
}

void run_lmove(CollectionCall& call, Value& reply) {
  const bool names_ends = !call.spec().keys.of_first.end;
  const bool from_tail = names_ends ? call.choice(3, "left", "right") : pops_upper_end(call);
  const bool to_tail = names_ends && call.choice(4, "left", "right");
  call.check_timeout();
  Collection& source = call.open(1);
  if (source.empty()) return set_null(reply);
  Collection& target = call.open(2);
  const std::uint64_t rank = from_tail ? source.size() - 1 : 0;
  call.set_bulk(reply, source.at(rank).name());
  source.erase(Ranks{rank, 1});
  target.insert(to_tail ? target.size() : 0, reply.bulk());
  call.changed(2, to_tail ? "rpush" : "lpush");
  call.changed(1, from_tail ? "rpop" : "lpop");
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kPopCommands[] = {
  {"blmove", 6, run_lmove, Feature::kCollections, kOnLists,
   {kWrite, kDenyOom, kNoScript, kBlocking}, two_keys(kPops, kInserts), kLongReply, Work::kDescents,
   kHandlersEvent,
   {"6.2.0", "O(log N)", "Waits for an element, and moves it to a list"}},
  {"blmpop", -5, run_multi_pop, Feature::kCollections, kOnLists, {kWrite, kBlocking},
   keys_counted_at(2, kPops), kLongReply, Work::kDescents, kHandlersEvent,
   {"7.0.0", "O(log N + M) for M members", "Waits for elements in one of several lists"}},
  {"blpop", -3, run_blocking_pop, Feature::kCollections, kOnLists, {kWrite, kNoScript, kBlocking},
   keys_before_timeout(pops(End::kLower)), kLongReply, Work::kDescents, kHandlersEvent,
   {"2.0.0", "O(log N)", "Waits for a first element, and takes it"}},
  {"brpop", -3, run_blocking_pop, Feature::kCollections, kOnLists, {kWrite, kNoScript, kBlocking},
   keys_before_timeout(pops(End::kUpper)), kLongReply, Work::kDescents, kHandlersEvent,
   {"2.0.0", "O(log N)", "Waits for a last element, and takes it"}},
  {"brpoplpush", 4, run_lmove, Feature::kCollections, kOnLists,
   {kWrite, kDenyOom, kNoScript, kBlocking}, two_keys(pops(End::kUpper), kInserts), kLongReply,
   Work::kDescents, kHandlersEvent,
   {"2.2.0", "O(log N)", "Waits for a last element, and moves it to the head of a list"}},
  {"lmove", 5, run_lmove, Feature::kCollections, kOnLists, {kWrite, kDenyOom},
   two_keys(kPops, kInserts), kLongReply, Work::kDescents, kHandlersEvent,
   {"6.2.0", "O(log N)", "Moves an element to a list"}},
  {"lmpop", -4, run_multi_pop, Feature::kCollections, kOnLists, {kWrite},
   keys_counted_at(1, kPops), kLongReply, Work::kDescents, kHandlersEvent,
   {"7.0.0", "O(log N + M) for M members", "Takes elements from one of several lists"}},
  {"lpop", -2, run_list_pop, Feature::kCollections, kOnLists, {kWrite, kFast},
   one_key(pops(End::kLower)), kLongReply, Work::kDescents, kHandlersEvent,
   {"1.0.0", "O(log N + M) for M members", "Takes the first elements"}},
  {"rpop", -2, run_list_pop, Feature::kCollections, kOnLists, {kWrite, kFast},
   one_key(pops(End::kUpper)), kLongReply, Work::kDescents, kHandlersEvent,
   {"1.0.0", "O(log N + M) for M members", "Takes the last elements"}},
  {"rpoplpush", 3, run_lmove, Feature::kCollections, kOnLists, {kWrite, kDenyOom},
   two_keys(pops(End::kUpper), kInserts), kLongReply, Work::kDescents, kHandlersEvent,
   {"1.2.0", "O(log N)", "Moves the last element to the head of a list"}},
  {"bzmpop", -5, run_multi_pop, Feature::kCollections, kOnSortedSets, {kWrite, kBlocking},
   keys_counted_at(2, kPops), kLongReply, Work::kDescents, kHandlersEvent,
   {"7.0.0", "O(M log N) for M members", "Waits for members in one of several sorted sets"}},
  {"bzpopmax", -3, run_blocking_pop, Feature::kCollections, kOnSortedSets,
   {kWrite, kNoScript, kBlocking, kFast}, keys_before_timeout(pops(End::kUpper)), kLongReply,
   Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(log N)", "Waits for a highest member, and takes it"}},
  {"bzpopmin", -3, run_blocking_pop, Feature::kCollections, kOnSortedSets,
   {kWrite, kNoScript, kBlocking, kFast}, keys_before_timeout(pops(End::kLower)), kLongReply,
   Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(log N)", "Waits for a lowest member, and takes it"}},
  {"zmpop", -4, run_multi_pop, Feature::kCollections, kOnSortedSets, {kWrite},
   keys_counted_at(1, kPops), kLongReply, Work::kDescents, kHandlersEvent,
   {"7.0.0", "O(M log N) for M members", "Takes members from one of several sorted sets"}},
  {"zpopmax", -2, run_sorted_pop, Feature::kCollections, kOnSortedSets, {kWrite, kFast},
   one_key(pops(End::kUpper)), kLongReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M members", "Takes the highest members"}},
  {"zpopmin", -2, run_sorted_pop, Feature::kCollections, kOnSortedSets, {kWrite, kFast},
   one_key(pops(End::kLower)), kLongReply, Work::kDescents, kHandlersEvent,
   {"5.0.0", "O(M log N) for M members", "Takes the lowest members"}},
};
// clang-format on

}  // namespace row

CommandGroup pop_commands() { return row::kPopCommands; }

}  // namespace steward::kv
