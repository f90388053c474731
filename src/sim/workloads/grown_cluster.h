// The last phase of some runs: a cluster of one site grows to three, and then loses its first site
// with all its files (docs/protocols/epochs.md).
#pragma once

#include "common/time.h"
#include "sim/world.h"

namespace steward::sim {

struct FirstSiteLoss {
  bool key_folders_have_chain = false;
  Duration cut_off{0};  // for so long after it is rebuilt
};

// Adds sites of one server until there are three, of which one may be lost.
void grow_to_three_sites(epochs::Draft& draft, const Reconfigurer::NewKey& new_key);

// Rebuilds the first site of such a cluster. Its clients go on, and know the current epoch.
void rebuild_first_site(World& world, bool key_folders_have_chain);

// Does both to a cluster that is at rest, which has to come to rest again. That needs a
// Readmitter (sim/faults/lost_site.h). Failures are violations.
void demand_rebuilt_first_site(World& world, const FirstSiteLoss& loss, Duration bound);

}  // namespace steward::sim
