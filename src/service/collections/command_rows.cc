// The table of the commands on collections.

#include <array>
#include <deque>
#include <string>
#include <vector>

#include "service/collections/handlers.h"
#include "service/kv/command_groups.h"

namespace steward::kv {
namespace {

// The fields of these two have the meaning of those of CommandSpec.
struct RowArguments {
  int last_key = 1;
  int key_count_at = 0;
  Members members = Members::kUnnamed;
};
struct Row {
  std::string_view name;
  int arity = 0;
  CollectionHandler handler = nullptr;
  std::string_view flags;
  std::string_view key_access;
  std::string_view since;
  std::string_view complexity;
  std::string_view summary;
  RowArguments arguments = {};
};

constexpr std::string_view kConstant = "O(1)";
constexpr std::string_view kOneDescent = "O(log N)";
constexpr std::string_view kOneRange = "O(log N + M) for M members";
constexpr std::string_view kManyDescents = "O(M log N) for M members";
constexpr std::string_view kLinear = "O(N)";
constexpr std::string_view kAllDescents = "O(N log N)";

// clang-format off
constexpr auto kHashRows = std::to_array<Row>({
    {"hdel", -3, run_remove, "write fast", "RW delete", "2.0.0", kManyDescents,
     "Removes fields", {.members = Members::kAll}},
    {"hexists", 3, run_lookup, "readonly fast", "RO", "2.0.0", kOneDescent,
     "Tells whether a field exists", {.members = Members::kOne}},
    {"hget", 3, run_lookup, "readonly fast", "RO access", "2.0.0", kOneDescent,
     "Returns the value of a field", {.members = Members::kOne}},
    {"hgetall", 2, run_all_members, "readonly", "RO access", "2.0.0", kLinear,
     "Returns all fields and their values"},
    {"hincrby", 4, run_hincrby, "write denyoom fast", "RW access update", "2.0.0", kOneDescent,
     "Adds an integer to a field", {.members = Members::kOne}},
    {"hincrbyfloat", 4, run_hincrbyfloat, "write denyoom fast", "RW access update", "2.6.0",
     kOneDescent, "Adds a number to a field", {.members = Members::kOne}},
    {"hkeys", 2, run_all_members, "readonly", "RO access", "2.0.0", kLinear,
     "Returns all fields"},
    {"hlen", 2, run_size, "readonly fast", "RO", "2.0.0", kConstant,
     "Counts the fields"},
    {"hmget", -3, run_lookup, "readonly fast", "RO access", "2.0.0", kManyDescents,
     "Returns the values of fields", {.members = Members::kAll}},
    {"hmset", -4, run_hset, "write denyoom fast", "RW update", "2.0.0", kManyDescents,
     "Sets fields", {.members = Members::kBeforeValues}},
    {"hrandfield", -2, run_random_members, "readonly", "RO access", "6.2.0", kManyDescents,
     "Returns random fields"},
    {"hscan", -3, run_member_scan, "readonly", "RO access", "2.8.0", kOneRange,
     "Returns the fields piece by piece"},
    {"hset", -4, run_hset, "write denyoom fast", "RW update", "2.0.0", kManyDescents,
     "Sets fields, and counts the new ones", {.members = Members::kBeforeValues}},
    {"hsetnx", 4, run_hset, "write denyoom fast", "RW insert", "2.0.0", kOneDescent,
     "Sets a field if it is missing", {.members = Members::kOne}},
    {"hstrlen", 3, run_lookup, "readonly fast", "RO", "3.2.0", kOneDescent,
     "Returns the length of a field's value", {.members = Members::kOne}},
    {"hvals", 2, run_all_members, "readonly", "RO access", "2.0.0", kLinear,
     "Returns all values"},
});

constexpr auto kSetRows = std::to_array<Row>({
    {"sadd", -3, run_sadd, "write denyoom fast", "RW insert", "1.0.0", kManyDescents,
     "Adds members", {.members = Members::kAll}},
    {"scard", 2, run_size, "readonly fast", "RO", "1.0.0", kConstant,
     "Counts the members"},
    {"sdiff", -2, run_algebra, "readonly", "RO access", "1.0.0", kAllDescents,
     "Returns the difference of sets", {.last_key = -1}},
    {"sdiffstore", -3, run_algebra, "write denyoom", "OW update", "1.0.0", kAllDescents,
     "Stores the difference of sets", {.last_key = -1}},
    {"sinter", -2, run_algebra, "readonly", "RO access", "1.0.0", kAllDescents,
     "Returns the intersection of sets", {.last_key = -1}},
    {"sintercard", -3, run_algebra, "readonly movablekeys", "RO access", "7.0.0", kAllDescents,
     "Counts the members that sets share", {.last_key = 0, .key_count_at = 1}},
    {"sinterstore", -3, run_algebra, "write denyoom", "RW update", "1.0.0", kAllDescents,
     "Stores the intersection of sets", {.last_key = -1}},
    {"sismember", 3, run_lookup, "readonly fast", "RO", "1.0.0", kOneDescent,
     "Tells whether a set has a member", {.members = Members::kOne}},
    {"smembers", 2, run_all_members, "readonly", "RO access", "1.0.0", kLinear,
     "Returns all members"},
    {"smismember", -3, run_lookup, "readonly fast", "RO access", "6.2.0", kManyDescents,
     "Tells which of these members a set has", {.members = Members::kAll}},
    {"smove", 4, run_smove, "write fast", "RW access delete", "1.0.0", kOneDescent,
     "Moves a member to another set", {.last_key = 2}},
    {"spop", -2, run_spop, "write fast", "RW access delete", "1.0.0", kManyDescents,
     "Takes random members"},
    {"srandmember", -2, run_random_members, "readonly", "RO access", "1.0.0", kManyDescents,
     "Returns random members"},
    {"srem", -3, run_remove, "write fast", "RW delete", "1.0.0", kManyDescents,
     "Removes members", {.members = Members::kAll}},
    {"sscan", -3, run_member_scan, "readonly", "RO access", "2.8.0", kOneRange,
     "Returns the members piece by piece"},
    {"sunion", -2, run_algebra, "readonly", "RO access", "1.0.0", kAllDescents,
     "Returns the union of sets", {.last_key = -1}},
    {"sunionstore", -3, run_algebra, "write denyoom", "OW update", "1.0.0", kAllDescents,
     "Stores the union of sets", {.last_key = -1}},
});

constexpr auto kListRows = std::to_array<Row>({
    {"blmove", 6, run_lmove, "write denyoom noscript blocking", "RW access delete", "6.2.0",
     kOneDescent, "Waits for an element, and moves it to a list", {.last_key = 2}},
    {"blmpop", -5, run_multi_pop, "write blocking movablekeys", "RW access delete", "7.0.0",
     kOneRange, "Waits for elements in one of several lists", {.last_key = 0, .key_count_at = 2}},
    {"blpop", -3, run_blocking_pop, "write noscript blocking", "RW access delete", "2.0.0",
     kOneDescent, "Waits for a first element, and takes it", {.last_key = -2}},
    {"brpop", -3, run_blocking_pop, "write noscript blocking", "RW access delete", "2.0.0",
     kOneDescent, "Waits for a last element, and takes it", {.last_key = -2}},
    {"brpoplpush", 4, run_lmove, "write denyoom noscript blocking", "RW access delete", "2.2.0",
     kOneDescent, "Waits for a last element, and moves it to the head of a list", {.last_key = 2}},
    {"lindex", 3, run_lindex, "readonly", "RO access", "1.0.0", kOneDescent,
     "Returns the element at an index"},
    {"linsert", 5, run_linsert, "write denyoom", "RW insert", "2.2.0", kLinear,
     "Inserts an element beside another"},
    {"llen", 2, run_size, "readonly fast", "RO", "1.0.0", kConstant,
     "Counts the elements"},
    {"lmove", 5, run_lmove, "write denyoom", "RW access delete", "6.2.0", kOneDescent,
     "Moves an element to a list", {.last_key = 2}},
    {"lmpop", -4, run_multi_pop, "write movablekeys", "RW access delete", "7.0.0", kOneRange,
     "Takes elements from one of several lists", {.last_key = 0, .key_count_at = 1}},
    {"lpop", -2, run_list_pop, "write fast", "RW access delete", "1.0.0", kOneRange,
     "Takes the first elements"},
    {"lpos", -3, run_lpos, "readonly", "RO access", "6.0.6", kLinear,
     "Finds the indexes of an element"},
    {"lpush", -3, run_push, "write denyoom fast", "RW insert", "1.0.0", kManyDescents,
     "Adds elements at the head"},
    {"lpushx", -3, run_push, "write denyoom fast", "RW insert", "2.2.0", kManyDescents,
     "Adds elements at the head of a list that exists"},
    {"lrange", 4, run_lrange, "readonly", "RO access", "1.0.0", kOneRange,
     "Returns a range of elements"},
    {"lrem", 4, run_lrem, "write", "RW delete", "1.0.0", kAllDescents,
     "Removes equal elements"},
    {"lset", 4, run_lset, "write denyoom", "RW update", "1.0.0", kOneDescent,
     "Replaces the element at an index"},
    {"ltrim", 4, run_ltrim, "write", "RW delete", "1.0.0", kOneDescent,
     "Keeps only a range of elements"},
    {"rpop", -2, run_list_pop, "write fast", "RW access delete", "1.0.0", kOneRange,
     "Takes the last elements"},
    {"rpoplpush", 3, run_lmove, "write denyoom", "RW access delete", "1.2.0", kOneDescent,
     "Moves the last element to the head of a list", {.last_key = 2}},
    {"rpush", -3, run_push, "write denyoom fast", "RW insert", "1.0.0", kManyDescents,
     "Adds elements at the tail"},
    {"rpushx", -3, run_push, "write denyoom fast", "RW insert", "2.2.0", kManyDescents,
     "Adds elements at the tail of a list that exists"},
});

constexpr auto kSortedSetRows = std::to_array<Row>({
    {"bzmpop", -5, run_multi_pop, "write blocking movablekeys", "RW access delete", "7.0.0",
     kManyDescents, "Waits for members in one of several sorted sets", {.last_key = 0, .key_count_at = 2}},
    {"bzpopmax", -3, run_blocking_pop, "write noscript blocking fast", "RW access delete", "5.0.0",
     kOneDescent, "Waits for a highest member, and takes it", {.last_key = -2}},
    {"bzpopmin", -3, run_blocking_pop, "write noscript blocking fast", "RW access delete", "5.0.0",
     kOneDescent, "Waits for a lowest member, and takes it", {.last_key = -2}},
    {"zadd", -4, run_zadd, "write denyoom fast", "RW update", "1.2.0", kManyDescents,
     "Sets the scores of members", {.members = Members::kAfterScores}},
    {"zcard", 2, run_size, "readonly fast", "RO", "1.2.0", kConstant,
     "Counts the members"},
    {"zcount", 4, run_zcount, "readonly fast", "RO access", "2.0.0", kOneDescent,
     "Counts the members between two scores"},
    {"zdiff", -3, run_algebra, "readonly movablekeys", "RO access", "6.2.0", kAllDescents,
     "Returns the difference of sorted sets", {.last_key = 0, .key_count_at = 1}},
    {"zdiffstore", -4, run_algebra, "write denyoom movablekeys", "OW update", "6.2.0", kAllDescents,
     "Stores the difference of sorted sets", {.key_count_at = 2}},
    {"zincrby", 4, run_zadd, "write denyoom fast", "RW access update", "1.2.0", kOneDescent,
     "Adds to the score of a member", {.members = Members::kAfterScores}},
    {"zinter", -3, run_algebra, "readonly movablekeys", "RO access", "6.2.0", kAllDescents,
     "Returns the intersection of sorted sets", {.last_key = 0, .key_count_at = 1}},
    {"zintercard", -3, run_algebra, "readonly movablekeys", "RO access", "7.0.0", kAllDescents,
     "Counts the members that sorted sets share", {.last_key = 0, .key_count_at = 1}},
    {"zinterstore", -4, run_algebra, "write denyoom movablekeys", "OW update", "2.0.0",
     kAllDescents, "Stores the intersection of sorted sets", {.key_count_at = 2}},
    {"zlexcount", 4, run_zcount, "readonly fast", "RO access", "2.8.9", kOneDescent,
     "Counts the members between two names"},
    {"zmpop", -4, run_multi_pop, "write movablekeys", "RW access delete", "7.0.0", kManyDescents,
     "Takes members from one of several sorted sets", {.last_key = 0, .key_count_at = 1}},
    {"zmscore", -3, run_lookup, "readonly fast", "RO access", "6.2.0", kManyDescents,
     "Returns the scores of members", {.members = Members::kAll}},
    {"zpopmax", -2, run_sorted_pop, "write fast", "RW access delete", "5.0.0", kManyDescents,
     "Takes the highest members"},
    {"zpopmin", -2, run_sorted_pop, "write fast", "RW access delete", "5.0.0", kManyDescents,
     "Takes the lowest members"},
    {"zrandmember", -2, run_random_members, "readonly", "RO access", "6.2.0", kManyDescents,
     "Returns random members"},
    {"zrange", -4, run_zrange, "readonly", "RO access", "1.2.0", kOneRange,
     "Returns a range of members"},
    {"zrangebylex", -4, run_zrange, "readonly", "RO access", "2.8.9", kOneRange,
     "Returns the members between two names"},
    {"zrangebyscore", -4, run_zrange, "readonly", "RO access", "1.0.5", kOneRange,
     "Returns the members between two scores"},
    {"zrangestore", -5, run_zrange, "write denyoom", "OW update", "6.2.0", kManyDescents,
     "Stores a range of members", {.last_key = 2}},
    {"zrank", 3, run_zrank, "readonly fast", "RO access", "2.0.0", kOneDescent,
     "Counts the members below a member"},
    {"zrem", -3, run_remove, "write fast", "RW delete", "1.2.0", kManyDescents,
     "Removes members", {.members = Members::kAll}},
    {"zremrangebylex", 4, run_zremrange, "write", "RW delete", "2.8.9", kManyDescents,
     "Removes the members between two names"},
    {"zremrangebyrank", 4, run_zremrange, "write", "RW delete", "2.0.0", kManyDescents,
     "Removes the members between two ranks"},
    {"zremrangebyscore", 4, run_zremrange, "write", "RW delete", "1.2.0", kManyDescents,
     "Removes the members between two scores"},
    {"zrevrange", -4, run_zrange, "readonly", "RO access", "1.2.0", kOneRange,
     "Returns a range of members, the highest first"},
    {"zrevrangebylex", -4, run_zrange, "readonly", "RO access", "2.8.9", kOneRange,
     "Returns the members between two names, the highest first"},
    {"zrevrangebyscore", -4, run_zrange, "readonly", "RO access", "2.2.0", kOneRange,
     "Returns the members between two scores, the highest first"},
    {"zrevrank", 3, run_zrank, "readonly fast", "RO access", "2.0.0", kOneDescent,
     "Counts the members above a member"},
    {"zscan", -3, run_member_scan, "readonly", "RO access", "2.8.0", kOneRange,
     "Returns the members piece by piece"},
    {"zscore", 3, run_lookup, "readonly fast", "RO access", "1.2.0", kOneDescent,
     "Returns the score of a member", {.members = Members::kOne}},
    {"zunion", -3, run_algebra, "readonly movablekeys", "RO access", "6.2.0", kAllDescents,
     "Returns the union of sorted sets", {.last_key = 0, .key_count_at = 1}},
    {"zunionstore", -4, run_algebra, "write denyoom movablekeys", "OW update", "2.0.0",
     kAllDescents, "Stores the union of sorted sets", {.key_count_at = 2}},
});
// clang-format on

class CollectionTable {
 public:
  CollectionTable() {
    for (const Row& row : kHashRows) add(row, KeyType::kHash, "hash");
    for (const Row& row : kSetRows) add(row, KeyType::kSet, "set");
    for (const Row& row : kListRows) add(row, KeyType::kList, "list");
    for (const Row& row : kSortedSetRows) add(row, KeyType::kSortedSet, "sorted-set");
  }

  std::span<const CommandSpec> specs() const { return specs_; }

 private:
  void add(const Row& row, KeyType type, std::string_view group) {
    const bool writes = has_word(row.flags, "write");
    const bool blocks = has_word(row.flags, "blocking");
    std::string& categories = categories_.emplace_back(writes ? "write " : "read ");
    categories += type == KeyType::kSortedSet ? "sortedset" : group;
    categories += has_word(row.flags, "fast") ? " fast" : " slow";
    if (blocks) categories += " blocking";
    const int first_key = row.arguments.last_key == 0 ? 0 : 1;
    specs_.push_back({.name = row.name,
                      .arity = row.arity,
                      .flags = row.flags,
                      .categories = categories,
                      .first_key = first_key,
                      .last_key = row.arguments.last_key,
                      .key_step = first_key,
                      .key_access = row.key_access,
                      .group = group,
                      .since = row.since,
                      .summary = row.summary,
                      .complexity = row.complexity,
                      .searches = row.handler == run_random_members,  // The history omits these.
                      .read = writes ? nullptr : CollectionCall::read,
                      .write = writes ? CollectionCall::write : nullptr,
                      .feature = Feature::kCollections,
                      .is_metered = true,
                      .on_collections = row.handler,
                      .type = type,
                      .key_count_at = row.arguments.key_count_at,
                      .members = row.arguments.members,
                      .takes_whole = row.complexity == kLinear || row.complexity == kAllDescents,
                      .blocks = blocks,
                      .replies_at_length = has_word(row.key_access, "access")});
  }

  std::deque<std::string> categories_;
  std::vector<CommandSpec> specs_;
};

}  // namespace

std::span<const CommandSpec> collection_commands() {
  static const CollectionTable table;
  return table.specs();
}

}  // namespace steward::kv
