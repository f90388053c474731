// Draws the commands that simulated users give on collections. All keys begin with '#'.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/checks/naive_rules.h"
#include "sim/random.h"

namespace steward::sim {

// It gives one command with many members, so that small requests make deep trees. Its arguments are
// the command's name, and the start, end and step of the members' numbers. For a range, the start
// and the end are ranks.
inline constexpr const char* kBulkScript =
    "local c=ARGV[1] if c=='ZREMRANGEBYRANK' then "
    "return redis.pcall(c,KEYS[1],ARGV[2],ARGV[3]) end "
    "local w={c,KEYS[1]} for i=ARGV[2]+0,ARGV[3]+0,ARGV[4]+0 do "
    "if c=='ZADD' then w[#w+1]=i%7 end w[#w+1]=i..('x'):rep(i%16==0 and 400 or i%4*36) "
    "if c=='HSET' then w[#w+1]=i end end return redis.pcall(unpack(w))";
CommandWords command_of_bulk_script(const CommandWords& eval);

CommandWords draw_collection_read(Random& random);
CommandWords draw_collection_write(Random& random);
CommandWords draw_stream_read(Random& random);
CommandWords draw_stream_write(Random& random);
// Consumers wait for this stream.
inline constexpr const char* kEvents = "#events";
using Transactions = std::vector<std::vector<CommandWords>>;
// These fill a sorted set, and remove a range that is long enough to leave stale names.
Transactions draw_late_cleanup(Random& random);

// These put a job into one of the queues, and try to take one.
std::vector<CommandWords> draw_enqueuing(Random& random, std::uint64_t job);
CommandWords draw_blocking_pop(Random& random);

// The first makes a list, and the second turns it into more garbage than one batch frees.
std::vector<CommandWords> draw_burst_of_garbage(Random& random);
std::vector<CommandWords> deletions_of_collections();

}  // namespace steward::sim
