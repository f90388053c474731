// Flips bits in the live records on a simulated disk, and tells whether any are still damaged.
#pragma once

#include "sim/disk.h"
#include "sim/random.h"

namespace steward::sim {

// Damages one node of the stored snapshot, at any level of its tree. False: there is none.
bool rot_a_node(Disk& disk, Random& random);

bool has_damaged_records(const Disk& disk);

}  // namespace steward::sim
