// For tests: a store in memory that never fails.
#pragma once

#include <map>

#include "storage/memory_tape.h"

namespace steward::storage::testing {

class MemoryStore : public Store {
 public:
  Status write(const WriteBatch& batch, bool /*sync*/) override {
    MemoryTape::keep(batch, pairs);
    for (const auto& [first, last] : batch.erase_ranges) {
      pairs.erase(pairs.lower_bound(first), pairs.lower_bound(last));
    }
    for (const auto& [key, value] : batch.puts) {
      if (value) {
        pairs[key] = *value;
      } else {
        pairs.erase(key);
      }
    }
    return {};
  }
  Result<std::vector<std::pair<Bytes, Bytes>>> scan(BytesView prefix) const override {
    std::vector<std::pair<Bytes, Bytes>> found;
    for (auto it = pairs.lower_bound(Bytes(prefix)); it != pairs.end(); ++it) {
      if (it->first.substr(0, prefix.size()) != prefix) break;
      found.push_back(*it);
    }
    return found;
  }
  Result<std::shared_ptr<Tape>> open_tape(TapeSpan span) const override {
    return MemoryTape::open(*this, span);
  }

  std::map<Bytes, Bytes> pairs;
};

}  // namespace steward::storage::testing
