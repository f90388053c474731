// Durations, and times of day. No core reads a clock (docs/architecture.md).
#pragma once

#include <chrono>
#include <cstdint>

namespace steward {

using Duration = std::chrono::microseconds;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""us;

// Milliseconds since 1970. No clock counts beyond kLatestTime, which is in the year 2248.
using UnixMs = std::uint64_t;
inline constexpr UnixMs kLatestTime = (UnixMs{1} << 43) - 2;

inline double to_ms(Duration d) { return static_cast<double>(d.count()) / 1000.0; }

}  // namespace steward
