// Whether a change of the configuration is safe. The operator's command asks before it proposes a
// change, and each member asks before it signs that it is ready.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "epochs/chain.h"

namespace steward::epochs {

// Whether any change of this epoch is possible.
Status check_changeable(const Epoch& epoch);

// The error says why not, and what to do instead.
Status check_safety(const Chain& chain, const Proposal& proposal);

// How many more faults a configuration tolerates while some members are absent.
struct Tolerance {
  std::vector<std::int64_t> servers;  // by site; below 0 if the site counts as failed
  std::int64_t sites = 0;             // below 0 if the cluster could not go on
};
Tolerance tolerance_of(const Epoch& epoch, const std::set<Bytes>& absent);

// How many servers have to sign for this site.
std::uint32_t threshold_for(const SiteConfig& site);

}  // namespace steward::epochs
