// What the handlers of the commands on collections share. member_commands.cc defines it.
#pragma once

#include <cstdint>

#include "service/commands/collection_call.h"
#include "service/request/reply.h"

namespace steward::kv {

void run_copy_collection(CollectionCall& call, Value& reply);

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
