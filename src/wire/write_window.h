// The window in agreed time outside which a write is refused, and the form of such a write's result
// (docs/protocols/windows.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "common/time.h"

namespace steward::wire {

struct WriteWindow {
  UnixMs stamp = 0;
  std::uint64_t margin_ms = 0;

  std::uint64_t distance_to(UnixMs time) const {
    return std::max(time, stamp) - std::min(time, stamp);
  }
  bool contains(UnixMs time) const { return distance_to(time) <= margin_ms; }
};

// Every result of an update with a window begins with agreed time, from which its sender can tell
// whether it was executed. The service's result follows if it was.
struct TimedResult {
  UnixMs agreed = 0;
  BytesView result;
};

inline Bytes timed_result(UnixMs agreed, BytesView result) {
  Bytes bytes;
  bytes.reserve(sizeof(agreed) + result.size());
  append_u64(bytes, agreed);
  return bytes.append(result);
}

inline std::optional<TimedResult> read_timed_result(BytesView bytes) {
  if (bytes.size() < sizeof(UnixMs)) return std::nullopt;
  return TimedResult{read_u64(bytes, 0), bytes.substr(sizeof(UnixMs))};
}

}  // namespace steward::wire
