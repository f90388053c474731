#pragma once

#include "common/features.h"
#include "server/ordering/epoch_config.h"

namespace steward::ordering {

// Whether this epoch's first batch is empty (docs/protocols/steward.md#the-opening-batch). That is
// a rule for votes, so it follows from the version with which the epoch began, and outlasts a
// raise.
inline bool has_opening_batch(const EpochConfig& epoch) {
  const Rules first(epoch.keys->rules);
  return epoch.cluster.has_opening_batch && epoch.cluster.sites.size() > 1 &&
         first.has(Feature::kOpeningBatch) && !first.has(Feature::kTickets);
}

}  // namespace steward::ordering
