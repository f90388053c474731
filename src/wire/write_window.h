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

// Every result of an update with a window begins with agreed time, and with a byte that says
// whether it was executed. The service's result follows if it was.
struct TimedResult {
  static constexpr std::size_t kHeaderBytes = sizeof(UnixMs) + 1;

  UnixMs agreed = 0;
  std::optional<BytesView> result;
};

inline Bytes timed_result(UnixMs agreed, std::optional<BytesView> result) {
  Bytes bytes;
  bytes.reserve(TimedResult::kHeaderBytes + result.value_or("").size());
  append_u64(bytes, agreed);
  append_u8(bytes, result ? 1 : 0);
  return bytes.append(result.value_or(""));
}

inline std::optional<TimedResult> read_timed_result(BytesView bytes) {
  if (bytes.size() < TimedResult::kHeaderBytes) return std::nullopt;
  TimedResult timed{read_u64(bytes, 0), std::nullopt};
  if (bytes[sizeof(UnixMs)] != 0) timed.result = bytes.substr(TimedResult::kHeaderBytes);
  return timed;
}

}  // namespace steward::wire
