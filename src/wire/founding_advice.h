// The advice for a cluster that seems to await its founding
// (docs/protocols/state-loss.md#founding).
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace steward::wire {

// Servers that have all lost their disks look like new ones, so every message that advises
// `steward cluster found` ends with this sentence. It has no capital and no full stop.
inline constexpr std::string_view kFoundingAdvice =
    "if this cluster has ever run, find its disks instead";

inline std::string advise_founding() {
  return "run `steward cluster found` if the cluster is new; " + std::string(kFoundingAdvice);
}

// A request fails with this error, and has changed nothing.
inline Error unfounded_error() {
  return {ErrorCode::kUnavailable, "the cluster awaits its founding: " + advise_founding()};
}

}  // namespace steward::wire
