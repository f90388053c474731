// The commands on lists, except for those that pop.

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "service/commands/collection_call.h"
#include "service/commands/command_groups.h"

namespace steward::kv {
namespace {

std::optional<std::uint64_t> rank_of_index(std::int64_t index, const Collection& list) {
  const std::uint64_t rank = static_cast<std::uint64_t>(index) + (index < 0 ? list.size() : 0);
  return rank < list.size() ? std::optional(rank) : std::nullopt;
}

// In the last two fields, 0 means no limit.
struct ElementSearch {
  bool from_tail = false;
  std::uint64_t skipped = 0;  // matches
  std::uint64_t most_matches = 1;
  std::uint64_t most_compared = 0;
};

std::vector<std::uint64_t> find_element(const Collection& list, BytesView element,
                                        ElementSearch search) {
  const std::uint64_t size = list.size();
  std::vector<std::uint64_t> ranks;
  std::uint64_t compared = 0;
  std::uint64_t matches = 0;
  list.walk({0, size, search.from_tail}, [&](const Member& member) {
    if (member.has_value(element) && ++matches > search.skipped) {
      ranks.push_back(search.from_tail ? size - 1 - compared : compared);
      if (ranks.size() == search.most_matches) return false;
    }
    return ++compared != search.most_compared;
  });
  return ranks;
}

// Returns the new length.
std::uint64_t push_elements(CollectionCall& call, Collection& list, End end) {
  std::uint64_t size = list.size();
  for (int i = 2; i < call.words() && call.goes_on(); ++i, ++size) {
    list.insert(end == End::kUpper ? size : 0, call.member_of(list, i));
  }
  call.changed();
  return size;
}

template <End kEnd>
void run_push(CollectionCall& call, Value& reply) {
  set_count(reply, push_elements(call, call.open(), kEnd));
}

template <End kEnd>
void run_pushx(CollectionCall& call, Value& reply) {
  Collection& list = call.open();
  set_count(reply, list.empty() ? 0 : push_elements(call, list, kEnd));
}

void run_lindex(CollectionCall& call, Value& reply) {
  const Collection& list = call.open();
  const auto rank = list.empty() ? std::nullopt : rank_of_index(call.integer(2), list);
  rank ? call.set_bulk(reply, list.at(*rank).name()) : set_null(reply);
}

void run_lset(CollectionCall& call, Value& reply) {
  Collection& list = call.open();
  if (list.empty()) return call.fail("ERR no such key");
  const auto rank = rank_of_index(call.integer(2), list);
  if (!rank) return call.fail("ERR index out of range");
  list.replace(*rank, call.text(3));
  call.changed();
  set_ok(reply);
}

void run_linsert(CollectionCall& call, Value& reply) {
  const bool is_after = call.choice(2, "before", "after");
  Collection& list = call.open();
  const std::vector<std::uint64_t> pivot = find_element(list, call.text(3), {});
  if (pivot.empty()) return set_integer(reply, list.empty() ? 0 : -1);
  list.insert(pivot.front() + (is_after ? 1 : 0), call.text(4));
  call.changed();
  set_count(reply, list.size());
}

void run_lrange(CollectionCall& call, Value& reply) {
  const std::int64_t start = call.integer(2);
  const std::int64_t stop = call.integer(3);
  const Collection& list = call.open();
  const Ranks ranks = ranks_between(start, stop, list.size());
  add_members(call, list, ranks, Parts::kNames, *reply.mutable_array());
}

void run_ltrim(CollectionCall& call, Value& reply) {
  const std::int64_t start = call.integer(2);
  const std::int64_t stop = call.integer(3);
  Collection& list = call.open();
  set_ok(reply);
  if (list.empty()) return;
  const Ranks kept = ranks_between(start, stop, list.size());
  list.erase(Ranks{0, kept.first});
  list.erase(Ranks{kept.count, list.size() - kept.count});
  call.trimmed();
}

void run_lrem(CollectionCall& call, Value& reply) {
  const std::int64_t count = call.integer(2);
  const auto bits = static_cast<std::uint64_t>(count);
  Collection& list = call.open();
  std::vector<std::uint64_t> ranks = find_element(
      list, call.text(3), {.from_tail = count < 0, .most_matches = count < 0 ? 0 - bits : bits});
  if (count >= 0) std::ranges::reverse(ranks);  // Erasing shifts only the higher ranks.
  for (std::size_t i = 0; i < ranks.size() && call.goes_on(); ++i) list.erase(Ranks{ranks[i], 1});
  if (!ranks.empty()) call.changed();
  set_count(reply, ranks.size());
}

void run_lpos(CollectionCall& call, Value& reply) {
  ElementSearch search;
  bool has_count = false;
  for (int i = 3; i < call.words(); i += 2) {
    if (call.says(i, "rank")) {
      const std::int64_t rank = call.negatable_integer(i + 1);
      if (rank == 0) {
        return call.fail(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or "
            "use negative to start from the end of the list");
      }
      search.from_tail = rank < 0;
      search.skipped = static_cast<std::uint64_t>(std::abs(rank) - 1);
    } else if (call.choice(i, "maxlen", "count")) {
      has_count = true;
      search.most_matches = call.count(i + 1, 0, "ERR COUNT can't be negative");
    } else {
      search.most_compared = call.count(i + 1, 0, "ERR MAXLEN can't be negative");
    }
  }
  const std::vector<std::uint64_t> ranks = find_element(call.open(), call.text(2), search);
  if (!has_count) return ranks.empty() ? set_null(reply) : set_count(reply, ranks.front());
  call.charge(Draft::kPricePerStep * ranks.size());
  if (!call.goes_on()) return;
  Values& found = *reply.mutable_array();
  for (const std::uint64_t rank : ranks) set_count(*found.add_values(), rank);
}

}  // namespace

namespace row {

// clang-format off
constexpr CommandSpec kListCommands[] = {
  {"lindex", 3, run_lindex, Feature::kCollections, kOnLists, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.0.0", "O(log N)", "Returns the element at an index"}},
  {"linsert", 5, run_linsert, Feature::kCollections, kOnLists, {kWrite, kDenyOom},
   one_key(kInserts), kShortReply, Work::kWholeCollections, event("linsert"),
   {"2.2.0", "O(N)", "Inserts an element beside another"}},
  {"lpos", -3, run_lpos, Feature::kCollections, kOnLists, {kReadOnly},
   one_key(kReads), kLongReply, Work::kWholeCollections, kNoEvent,
   {"6.0.6", "O(N)", "Finds the indexes of an element"}},
  {"lpush", -3, run_push<End::kLower>, Feature::kCollections, kOnLists, {kWrite, kDenyOom, kFast},
   one_key(kInserts), kShortReply, Work::kDescents, event("lpush"),
   {"1.0.0", "O(M log N) for M members", "Adds elements at the head"}},
  {"lpushx", -3, run_pushx<End::kLower>, Feature::kCollections, kOnLists, {kWrite, kDenyOom, kFast},
   one_key(kInserts), kShortReply, Work::kDescents, event("lpush"),
   {"2.2.0", "O(M log N) for M members", "Adds elements at the head of a list that exists"}},
  {"lrange", 4, run_lrange, Feature::kCollections, kOnLists, {kReadOnly},
   one_key(kReads), kLongReply, Work::kDescents, kNoEvent,
   {"1.0.0", "O(log N + M) for M members", "Returns a range of elements"}},
  {"lrem", 4, run_lrem, Feature::kCollections, kOnLists, {kWrite},
   one_key(kRemovesFrom), kShortReply, Work::kWholeCollections, event("lrem"),
   {"1.0.0", "O(N log N)", "Removes equal elements"}},
  {"lset", 4, run_lset, Feature::kCollections, kOnLists, {kWrite, kDenyOom},
   one_key(kUpdates), kShortReply, Work::kDescents, event("lset"),
   {"1.0.0", "O(log N)", "Replaces the element at an index"}},
  {"ltrim", 4, run_ltrim, Feature::kCollections, kOnLists, {kWrite},
   one_key(kRemovesFrom), kShortReply, Work::kDescents, event("ltrim"),
   {"1.0.0", "O(log N)", "Keeps only a range of elements"}},
  {"rpush", -3, run_push<End::kUpper>, Feature::kCollections, kOnLists, {kWrite, kDenyOom, kFast},
   one_key(kInserts), kShortReply, Work::kDescents, event("rpush"),
   {"1.0.0", "O(M log N) for M members", "Adds elements at the tail"}},
  {"rpushx", -3, run_pushx<End::kUpper>, Feature::kCollections, kOnLists, {kWrite, kDenyOom, kFast},
   one_key(kInserts), kShortReply, Work::kDescents, event("rpush"),
   {"2.2.0", "O(M log N) for M members", "Adds elements at the tail of a list that exists"}},
};
// clang-format on

}  // namespace row

CommandGroup list_commands() { return row::kListCommands; }

}  // namespace steward::kv
