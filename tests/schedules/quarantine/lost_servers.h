// The schedules of one site whose four servers lose their disks one by one, while two other sites
// stay intact and change the epoch (docs/verification.md). Two properties must hold in every state:
//
// 1. If a server's loss leaves its site without an intact quorum, or the server is contradicted, it
//    does not run in that epoch again.
// 2. Any other server leaves its quarantine once a quorum of its peers votes and answers it.
#pragma once

#include <set>
#include <string>

#include "../search.h"

namespace steward::schedules::quarantine {

struct LostServers {
  unsigned epochs = 2;
  unsigned faults = 1;
};

// It adds the ways in which quarantines have ended to `reached`.
Outcome explore(const LostServers& bounds, std::set<std::string>& reached);

}  // namespace steward::schedules::quarantine
