// Records of which any may be dropped to make room, as in a cache.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "steward/records.h"

namespace steward::kv {

// If `most` records are there, it drops the first from the position `victim` on.
inline void put_bounded(Records& records, RecordKey key, BytesView value, std::uint64_t most,
                        std::uint64_t victim) {
  for (std::uint64_t from = victim; records.size() >= most; from = 0) {
    std::optional<std::pair<std::uint64_t, Bytes>> first;
    records.scan(from, [&first](RecordKey found) {
      first.emplace(found.position, found.name);
      return false;
    });
    if (first) records.erase({first->first, first->second});
  }
  records.put(key, value);
}

}  // namespace steward::kv
