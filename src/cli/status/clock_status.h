// Says how far agreed time lags, and whose clock is off (docs/operations.md#clocks). The functions
// are pure, and accept any numbers in the statuses.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "cli/client/round_trip.h"
#include "cli/client/witnesses.h"
#include "cli/status/problem.h"
#include "common/ids.h"
#include "common/time.h"
#include "protocol/epochs/epoch.h"
#include "steward/cluster_config.h"

namespace steward::cli {

// A larger offset or lag is a problem.
inline constexpr std::chrono::milliseconds kMostClockOffset{500};
inline constexpr std::chrono::milliseconds kMostTimeLag{10'000};

struct Clocks {
  // A correct server has reported at least these. They are empty if too few servers tell.
  std::optional<UnixMs> agreed_ms;
  std::optional<std::chrono::milliseconds> lag;
  // The least by which a clock is ahead of most clocks, whenever in their round trips the servers
  // have read them. It is negative for a clock that is behind. A server whose clock cannot be
  // compared has no entry.
  std::map<ServerId, std::chrono::milliseconds> offsets;
  Problems problems;
};

Clocks judge_clocks(const epochs::Epoch& epoch, const Statuses& statuses,
                    const RoundTrips& round_trips);

// Returns a line about the lag, or nothing if no deadline has passed yet.
std::string describe_time_lag(const Clocks& clocks);

}  // namespace steward::cli
