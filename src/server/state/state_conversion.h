// Brings the initial state of an epoch into the form that the epoch's service has.
#pragma once

#include "server/state/page_set.h"
#include "service/built_in.h"

namespace steward::state {

// `pages` hold the initial state, and the caller keeps a copy of it, which holds on to its records.
// It returns whether they have changed. The service must then load them all, and the records that a
// restore had staged are gone.
bool convert_initial_state(const BuiltInService& service, PageSet& pages);

}  // namespace steward::state
