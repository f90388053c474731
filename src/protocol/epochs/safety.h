// Whether a change of the configuration is safe. The operator's command asks before it proposes a
// change, and each member asks before it signs that it is ready.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "protocol/epochs/chain.h"
#include "protocol/epochs/kept_key.h"

namespace steward::epochs {

// The error says why not, and what to do instead.
Status check_safety(const Chain& chain, const Proposal& proposal);

// The part of `check_safety` that depends on which members are absent.
Status check_absent(const Chain& chain, const Proposal& proposal);

// Fails if the change keeps the key of `site`, a site of the epoch `now`, and must not.
Status check_kept_key(const Epoch& now, SiteId site, const Proposal& proposal,
                      RenewedShares shares);

// How many more faults a configuration tolerates while some members are absent.
struct Tolerance {
  struct OfSite {
    std::int64_t servers = 0;  // or trusted nodes
    std::int64_t executors = 0;

    bool has_failed() const { return servers < 0 || executors < 0; }
  };
  std::vector<OfSite> by_site;
  std::int64_t sites = 0;  // below 0 if the cluster could not go on
};
Tolerance tolerance_of(const Epoch& epoch, const std::set<Bytes>& absent);

// How many servers have to sign for this site.
std::uint32_t threshold_for(const SiteConfig& site);

}  // namespace steward::epochs
