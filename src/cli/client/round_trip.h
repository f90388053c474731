// When a question to a server was sent, and when its answer arrived.
#pragma once

#include <chrono>
#include <map>

#include "common/ids.h"

namespace steward::cli {

struct RoundTrip {
  std::chrono::steady_clock::time_point asked_at;
  std::chrono::steady_clock::time_point answered_at;
};

using RoundTrips = std::map<ServerId, RoundTrip>;

}  // namespace steward::cli
