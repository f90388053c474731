// The times of day that simulated machines and clients see. Correct clocks are slightly skewed, and
// a Byzantine server's says anything.
#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "common/split_mix.h"
#include "common/time.h"

namespace steward::sim {

struct WallClocks {
  static constexpr UnixMs kStart = 1'800'000'000'000;
  static constexpr UnixMs kYear = 365ULL * 24 * 3600 * 1000;
  static constexpr Duration kMostSkew = 50ms;  // of a correct clock from the true time

  std::uint64_t seed = 0;
  std::optional<ServerId> year_ahead = {};  // a correct server whose clock is wrong
  Duration corrected_at{0};

  // `owner` is any number that names the clock.
  UnixMs skewed(std::uint64_t owner, Duration now) const {
    constexpr UnixMs kSkewMs = kMostSkew / 1ms;
    return kStart + static_cast<UnixMs>(now / 1ms) - kSkewMs + mix(seed + owner) % (2 * kSkewMs);
  }

  // All Byzantine servers tell the same lie, and change it every few seconds.
  UnixMs of_server(ServerId server, bool is_byzantine, Duration now) const {
    const UnixMs honest = skewed(std::uint64_t{server.site} << 16 | server.server, now);
    if (!is_byzantine) return honest + (year_ahead == server && now < corrected_at ? kYear : 0);
    const std::uint64_t lie = mix(seed + static_cast<std::uint64_t>(now / 4s)) % 4;
    return lie == 0 ? honest - kYear : honest + (lie == 1 ? kYear : 1000 * lie);
  }
};

}  // namespace steward::sim
