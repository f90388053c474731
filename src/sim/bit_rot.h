// Chooses the live nodes on a simulated disk in which bits flip, and tells whether any are damaged.
#pragma once

#include <optional>

#include "sim/disk.h"
#include "sim/random.h"
#include "state/stored_records.h"

namespace steward::sim {

// What a restart would find. A server may be running on the disk.
Result<state::StoredRecords> stored_records(const Disk& disk);

// One node of the stored snapshot, at any level of its tree; nullopt if there is none.
std::optional<records::Link> draw_node(const Disk& disk, Random& random);

bool has_damaged_records(const Disk& disk);

}  // namespace steward::sim
