// Tries every schedule of a cluster whose servers restart, lose their disks or start from copies
// (docs/verification.md). Two properties must hold in every state:
//
// 1. Every quorum that votes in an epoch has a correct member that knows the last view and the last
//    batch that were decided in it. Otherwise that quorum could overwrite a write, or fork.
// 2. Every stop has an exit (exits.h).
//
// Questions, decisions, foundings, entries into epochs and true statements that peers are gone cost
// nothing. Each of these counts as one fault:
//   - A server or a whole site restarts on its own disks, on empty ones or on copies. The copies
//     may be declared.
//   - All disks are copied anew. Until then the copies are those of the initial state.
//   - The timeouts of a site's servers expire.
//
// Undeclared copies and Byzantine servers together stay within f, unless their whole site is a
// copy. Such sites stay within F. Any number of disks may be wiped or declared.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "bounds.h"

namespace steward::schedules::state_loss {

struct Findings {
  Outcome outcome;
  std::size_t process_states = 0;
  std::set<std::string> reached;  // These cases show that the search is not vacuous.
};

Findings explore(const Bounds& bounds);

}  // namespace steward::schedules::state_loss
