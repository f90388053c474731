// Clients of release 0.3 refuse a cluster.pub or a link whose `rules` field names a cluster version
// that they do not know, although a client need not know it. These two fields therefore stop at 7.
// A later version is written where those clients ignore it (crypto/version_entry.h and
// protocol/epochs/link_version.h).
#pragma once

#include "common/features.h"

namespace steward {

inline constexpr Rules kRulesFieldLimit = Rules::first_with(Feature::kReconfiguration);

constexpr bool fits_rules_field(Rules rules) { return kRulesFieldLimit.includes(rules); }

}  // namespace steward
