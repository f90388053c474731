// Chooses the live nodes on a simulated disk in which bits flip, and tells whether any are damaged.
#pragma once

#include <optional>
#include <vector>

#include "server/state/backup/stored_records.h"
#include "sim/cluster/disk.h"
#include "sim/random.h"

namespace steward::sim {

// What a restart would find. A server may be running on the disk.
Result<state::StoredRecords> stored_records(const Disk& disk);

// The functions below look at the stored snapshot. While that has no records, they look at the
// newest state that passes between epochs.

// One node at any level of its tree; nullopt if there is none.
std::optional<records::Link> draw_node(const Disk& disk, Random& random);

// The leaves of the service's first tree in whose names or short values `text` occurs.
std::vector<records::Link> leaves_with(const Disk& disk, BytesView text);

bool has_damaged_records(const Disk& disk);

}  // namespace steward::sim
