// A running Redis or Valkey as the source of an import.
#pragma once

#include <memory>

#include "cli/import/redis_connection.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

// It prints warnings about the server to standard error. `allows_incomplete` is as for Doubts.
Result<std::unique_ptr<Source>> open_redis_source(const RedisOptions& options,
                                                  bool allows_incomplete);

}  // namespace steward::cli::importing
