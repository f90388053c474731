// What a server's status says about the catch-up of its site (docs/protocols/catch-up.md).
#pragma once

#include <algorithm>
#include <cstdint>

#include "wire/client.pb.h"

namespace steward::wire {

// A TransferStatus counts so many bytes of records as one page.
inline constexpr std::uint64_t kBytesOfShownPage = 1 << 10;

// A site keeps no backlog while it fetches the initial state of an epoch. Only that leaves a
// running server of a later epoch at position 0.
inline bool is_catching_up(const StatusReply& status) {
  if (status.has_quarantine()) return false;
  return status.has_backlog() ||
         (status.epoch() > 0 && status.sequence() == 0 && status.silent().empty());
}

inline bool executes_backlog(const StatusReply& status) {
  return is_catching_up(status) && status.has_backlog() && !status.backlog().is_fetching();
}

inline std::uint64_t batches_in_backlog(const StatusReply& status) {
  const BacklogStatus& backlog = status.backlog();
  return backlog.followed() - std::min(backlog.executed(), backlog.followed());
}

}  // namespace steward::wire
