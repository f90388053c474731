// Where a server's scrub stands. A process keeps it from one epoch to the next, so that frequent
// changes of the configuration do not keep a pass from finishing.
#pragma once

#include <optional>
#include <set>

#include "server/state/page_set.h"
#include "storage/records/damage.h"

namespace steward::state {

struct ScrubProgress {
  PageKey tree = kRecordsPages;  // the page of the tree that is being read
  std::optional<records::Scrub> scrub;
  bool owes_pass = false;             // The pass under way began in another state.
  bool has_passed = false;            // since the process began, or last abandoned a step
  std::set<records::Range> suspects;  // They have been found, and are not repaired yet.
};

}  // namespace steward::state
