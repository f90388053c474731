// Reads the keys of a running Redis with SCAN. It sends only commands that read, and none that
// blocks the server for long. A position is a cursor of SCAN.
#pragma once

#include "cli/import/redis_connection.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

inline constexpr std::uint64_t kLongStringBytes = 16 << 10;

// Unless the server `has_long_strings`, the walk asks for strings without measuring them first.
// After a failure, replies may be outstanding on the connection.
Status walk_redis(RedisConnection& redis, bool has_long_strings, const Walk& walk,
                  Findings& findings);

}  // namespace steward::cli::importing
