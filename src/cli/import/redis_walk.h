// Reads the keys of a running Redis with SCAN. It sends only commands that read, and none that
// blocks the server for long. A position is a cursor of SCAN.
#pragma once

#include <functional>

#include "cli/import/read_budget.h"
#include "cli/import/redis_connection.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

struct RedisReading {
  // The walk calls it only while no reply is outstanding, so it may use the connection.
  std::function<ReadBudget()> budget;
  bool seeks_field_deadlines = false;  // It needs Redis 7.4 or Valkey 9.
  bool risks_evictions = false;        // A collection that may exceed the budget is read in pages.
};

// After a failure, replies may be outstanding on the connection.
Status walk_redis(RedisConnection& redis, const RedisReading& reading, const Walk& walk,
                  Findings& findings);

}  // namespace steward::cli::importing
