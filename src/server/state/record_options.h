#pragma once

#include "common/time.h"
#include "storage/records/forest.h"

namespace steward::state {

// How one server keeps its records. Servers of a cluster need not agree on it.
struct RecordOptions {
  std::size_t cache_bytes = records::kDefaultCacheBytes;
  std::uint64_t slack_bytes = records::kDefaultSlackBytes;
  Duration scrub_interval = std::chrono::hours(24);
};

}  // namespace steward::state
