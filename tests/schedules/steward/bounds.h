// The size of one search over the Steward protocol.
#pragma once

#include "common/ids.h"

namespace steward::schedules::global {

struct Bounds {
  View global_views = 2;
  View local_views = 1;      // A site changes its local view only while it leads.
  Sequence sequences = 1;    // This includes the opening batch.
  bool has_opening = false;  // Only epochs that began at cluster version 8 or 9 can have one.
  // Sites also get messages that are outdated, early or meant for others. This tests the guards
  // against them, and multiplies the states.
  bool delivers_everything = false;
};

}  // namespace steward::schedules::global
