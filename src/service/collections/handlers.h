// The handlers of the commands on collections. One handler serves all commands that differ only in
// their type, direction or options, and tells them apart by their rows (command_rows.cc).
#pragma once

#include <cstdint>

#include "service/collections/collection_call.h"
#include "service/kv/reply.h"

namespace steward::kv {

// member_commands.cc
void run_size(CollectionCall& call, Value& reply);
void run_lookup(CollectionCall& call, Value& reply);
void run_remove(CollectionCall& call, Value& reply);
void run_all_members(CollectionCall& call, Value& reply);
void run_random_members(CollectionCall& call, Value& reply);
void run_member_scan(CollectionCall& call, Value& reply);
void run_copy_collection(CollectionCall& call, Value& reply);
void run_sadd(CollectionCall& call, Value& reply);
void run_smove(CollectionCall& call, Value& reply);
void run_spop(CollectionCall& call, Value& reply);

// hash_commands.cc
void run_hset(CollectionCall& call, Value& reply);
void run_hincrby(CollectionCall& call, Value& reply);
void run_hincrbyfloat(CollectionCall& call, Value& reply);

// list_commands.cc
void run_push(CollectionCall& call, Value& reply);
void run_lindex(CollectionCall& call, Value& reply);
void run_lset(CollectionCall& call, Value& reply);
void run_linsert(CollectionCall& call, Value& reply);
void run_lrange(CollectionCall& call, Value& reply);
void run_ltrim(CollectionCall& call, Value& reply);
void run_lrem(CollectionCall& call, Value& reply);
void run_lpos(CollectionCall& call, Value& reply);

// pop_commands.cc
void run_list_pop(CollectionCall& call, Value& reply);
void run_sorted_pop(CollectionCall& call, Value& reply);
void run_blocking_pop(CollectionCall& call, Value& reply);
void run_multi_pop(CollectionCall& call, Value& reply);
void run_lmove(CollectionCall& call, Value& reply);

// sorted_set_commands.cc
void run_zadd(CollectionCall& call, Value& reply);
void run_zrank(CollectionCall& call, Value& reply);
void run_zcount(CollectionCall& call, Value& reply);
void run_zrange(CollectionCall& call, Value& reply);
void run_zremrange(CollectionCall& call, Value& reply);

// algebra_commands.cc
void run_algebra(CollectionCall& call, Value& reply);

// --- What these files share is in member_commands.cc.

inline void set_count(Value& reply, std::uint64_t count) {
  set_integer(reply, static_cast<std::int64_t>(count));
}

// Both ends are included, and negative ones count from the end.
Ranks ranks_between(std::int64_t start, std::int64_t stop, std::uint64_t size);

// The value of a member of a sorted set is its score.
enum class Parts : std::uint8_t { kNames, kValues, kBoth };
void add_members(CollectionCall& call, const Collection& collection, Ranks ranks, Parts parts,
                 Values& out);

}  // namespace steward::kv
