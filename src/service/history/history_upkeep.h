// What the servers do to the history of keys by themselves (docs/protocols/history.md#upkeep).
// Each function takes a store that uses records, and does a bounded amount of work.
#pragma once

#include <cstdint>

#include "service/data/keyspace.h"

namespace steward::kv {

// Removes old entries and garbage, and builds a part of an incomplete index.
void keep_up_history(Keyspace& map);

// Agreed time has advanced, and `unsettled` is as in TimeStep.
void note_time_in_history(Keyspace& map, UnixMs unsettled);

// A regenerated state has replaced the keys, and has taken over the history of the old ones.
void note_adoption_in_history(Keyspace& map);

// The store has the history of a snapshot. `used_numbers` is from the cluster's own table.
void note_restore_in_history(Keyspace& map, std::uint64_t used_numbers);

}  // namespace steward::kv
