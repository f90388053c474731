// Decides when a client that sends updates to another site returns to its own. An outage of the
// whole cluster looks like a fault of the own site, so the first absence lasts only 2·T0. Each
// further one lasts twice as long, up to 128·T0. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "client/servers.h"
#include "common/time.h"

namespace steward::client {

// Both functions take T0, and return when on_timer() is due if that has changed.
class SiteReturn {
 public:
  std::optional<Duration> on_leaving(Duration retry);
  std::optional<Duration> on_timer(Duration retry, Servers& servers);

 private:
  static constexpr std::uint32_t kMaxAbsences = 7;

  bool is_away_ = false;
  std::uint32_t absences_ = 0;  // in close succession
};

}  // namespace steward::client
