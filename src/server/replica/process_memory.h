// What a server's process remembers when it opens its store again, for a new epoch, at the end of
// its quarantine or after an abandoned step. It ends with the process, so no promise may depend on
// it. Only the host, and the server that is open, use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "common/time.h"

namespace steward::state {
struct ScrubProgress;
}

namespace steward::replica {

// The process's run on one store (docs/protocols/state-loss.md#tickets). A new token begins a new
// one.
struct Run {
  std::uint64_t token = 0;
  std::uint64_t nonce = 0;
  std::optional<std::uint32_t> confirmed_in = {};  // This is an epoch.
  std::optional<std::uint32_t> recovers_in = {};   // A quorum of its site votes in this epoch.
};

struct ProcessMemory {
  std::shared_ptr<state::ScrubProgress>
      scrub;                  // A trusted node has no records, and leaves it null.
  Duration since_renewal{0};  // of the site's key shares (server/ordering/composed/timeout_votes.h)
  std::uint64_t admin_commands = 0;  // So many of the cluster's are in the process's log.
  bool is_restored = false;  // An operator declares the store a copy, which it has yet to record.
  Run run;
};

}  // namespace steward::replica
