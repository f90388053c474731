// What a server's process remembers when it opens its store again, for a new epoch or after an
// abandoned step. It ends with the process, so no promise may depend on it. Only the server that
// is open uses it.
#pragma once

#include <cstdint>

#include "state/scrub_progress.h"

namespace steward::replica {

struct ProcessMemory {
  state::ScrubProgress scrub;
  std::uint64_t admin_commands = 0;  // So many of the cluster's are in the process's log.
};

}  // namespace steward::replica
