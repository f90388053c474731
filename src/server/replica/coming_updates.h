// Finds the updates in a message that will probably be executed once a vote has ended, so that
// their records can be read meanwhile.
#pragma once

#include "server/state/prefetcher.h"
#include "server/verify/inbound.h"

namespace steward::replica {

void prefetch_coming_updates(const verify::Inbound& message, state::Prefetcher& prefetcher);

}  // namespace steward::replica
