// Whether a site whose servers stay the same can keep its key in the next epoch. The chain holds
// only the shares that were dealt, and what renewals have made of them is known only in the site.
// The operator's command asks before it drafts a change, and each member before it is ready.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "protocol/epochs/epoch.h"
#include "wire/client.pb.h"

namespace steward::epochs {

// What renewals have done to the shares of one site's key.
struct RenewedShares {
  bool differ_from_dealt = false;
  bool have_deals = false;  // The site holds deals, from which a server can compute its share.

  // As a server reports it. `dealt` is its site's key in the chain.
  static RenewedShares in(const wire::StatusReply& status, const crypto::SitePublicKey& dealt);
};

// Why `site` of the epoch `now` needs a new key, or nullopt if it can keep its key. `absent` are
// the members for whom the change does not wait.
std::optional<std::string> why_key_must_change(const Epoch& now, SiteId site,
                                               WideProtocol next_wide,
                                               const std::set<Bytes>& absent, RenewedShares shares);

// Whether `next` has a site with the same key as `site` of the epoch `now`.
bool keeps_key(const Epoch& now, SiteId site, const Epoch& next);

}  // namespace steward::epochs
