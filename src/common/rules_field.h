// In the stored formats of cluster.pub and of a link, the `rules` field stops at cluster version 7.
// A later version is written beside it (crypto/version_entry.h and protocol/epochs/link_version.h).
// Cluster ids and signatures cover both places, so this form cannot change.
#pragma once

#include "common/features.h"

namespace steward {

inline constexpr Rules kRulesFieldLimit = Rules::first_with(Feature::kReconfiguration);

constexpr bool fits_rules_field(Rules rules) { return kRulesFieldLimit.includes(rules); }

}  // namespace steward
