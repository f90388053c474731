// The size from which an update is a body (docs/protocols/bodies.md). The links exchange bodies,
// and the ordering allows for the time that they take, so both must use the same size.
#pragma once

#include <cstddef>

namespace steward::wire {

inline constexpr std::size_t kLeastBodyBytes = 2 << 10;
// Within a site, a smaller event costs less than its name and the request for it, so it is
// shown as it is (docs/protocols/repeats.md).
inline constexpr std::size_t kLeastNamedBytes = 1 << 10;

}  // namespace steward::wire
