// A running Redis or Valkey as the source of an import.
#pragma once

#include <memory>

#include "cli/import/redis_connection.h"
#include "cli/import/source.h"

namespace steward::cli::importing {

// It prints warnings about the server to standard error.
Result<std::unique_ptr<Source>> open_redis_source(const RedisOptions& options);

}  // namespace steward::cli::importing
