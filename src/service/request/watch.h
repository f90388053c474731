// An entry of Request.watches.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace steward::kv {

inline constexpr int kMaxWatchedByClient = 1024;

struct Watch {
  BytesView key;
  std::uint64_t version = 0;  // No key has the version 0.

  static Watch decode(BytesView entry) {
    if (entry.size() < sizeof version) return {};
    return {entry.substr(sizeof version), read_u64(entry, 0)};
  }
  Bytes encode() const {
    Bytes entry;
    append_u64(entry, version);
    return entry.append(key);
  }
};

}  // namespace steward::kv
