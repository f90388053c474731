// This machine's time of day. Cores must not call it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "common/time.h"

namespace steward {

inline UnixMs wall_clock() {
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch() / 1ms;
  return static_cast<UnixMs>(std::clamp<std::int64_t>(now, 1, kLatestTime));
}

}  // namespace steward
