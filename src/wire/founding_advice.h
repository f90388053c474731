// The advice for a cluster that seems to await its founding (docs/protocols/state-loss.md#founding).
#pragma once

#include <string_view>

namespace steward::wire {

// Servers that have all lost their disks look like new ones, so every message that advises
// `steward cluster found` ends with this sentence. It has no capital and no full stop.
inline constexpr std::string_view kFoundingAdvice =
    "if this cluster has ever run, find its disks instead";

}  // namespace steward::wire
