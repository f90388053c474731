// The size from which an update is a body (docs/protocols/bodies.md). The links exchange bodies,
// and the ordering allows for the time that they take, so both must use the same size.
#pragma once

#include <cstddef>

namespace steward::wire {

inline constexpr std::size_t kLeastBodyBytes = 2 << 10;

}  // namespace steward::wire
