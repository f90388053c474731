// These sizes decide when a sender begins to offer bodies (docs/protocols/bodies.md#sending). Pace
// forgives the round trips of offers, so the links and the ordering must use the same sizes.
#pragma once

#include <cstddef>

namespace steward::wire {

inline constexpr std::size_t kFirstBodyWindowBytes = 32 << 10;
// Marks and their answers take less than a hundredth of a link.
inline constexpr std::size_t kBytesBetweenMarks = 16 << 10;

}  // namespace steward::wire
