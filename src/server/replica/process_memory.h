// What a server's process remembers when it opens its store again, for a new epoch or after an
// abandoned step. It ends with the process, so no promise may depend on it. Only the server that
// is open uses it.
#pragma once

#include <cstdint>
#include <memory>

#include "common/time.h"

namespace steward::state {
struct ScrubProgress;
}

namespace steward::replica {

struct ProcessMemory {
  std::shared_ptr<state::ScrubProgress>
      scrub;                  // A trusted node has no records, and leaves it null.
  Duration since_renewal{0};  // of the site's key shares (server/ordering/composed/timeout_votes.h)
  std::uint64_t admin_commands = 0;  // So many of the cluster's are in the process's log.
  bool has_noted_restore = false;    // An earlier run has stored that the store is a copy.
};

}  // namespace steward::replica
