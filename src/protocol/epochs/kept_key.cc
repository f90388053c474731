#include "protocol/epochs/kept_key.h"

#include <algorithm>
#include <utility>

#include "common/features.h"
#include "crypto/bls.h"

namespace steward::epochs {

RenewedShares RenewedShares::in(const wire::StatusReply& status,
                                const crypto::SitePublicKey& dealt) {
  // Such a renewal may finish between the operator's question and its proposal.
  const bool is_finishing =
      status.refresh_phase() == "dealing" || status.refresh_phase() == "checking";
  const bool differ = std::max(status.share_epoch(), status.own_share_epoch()) > dealt.epoch();
  // A server in quarantine may have forgotten a renewal of this epoch, which a peer has missed.
  return {differ,
          status.renewed_epoch() > 0 || is_finishing || (differ && status.has_quarantine())};
}

std::optional<std::string> why_key_must_change(const Epoch& now, SiteId site,
                                               WideProtocol next_wide,
                                               const std::set<Bytes>& absent,
                                               RenewedShares shares) {
  if (site_scheme(now.config, site) != crypto::kBlsScheme) return std::nullopt;
  const auto away = std::ranges::count_if(
      now.keys->sites[site].servers, [&absent](const Bytes& key) { return absent.contains(key); });
  // Those who check a change for an absent site know only the version with which the epoch began.
  if (next_wide == WideProtocol::kSteward && now.config.wide != next_wide &&
      !Rules(now.keys->rules).has(Feature::kRenewalInGlobalOrder)) {
    if (shares.differ_from_dealt) return "the Steward protocol cannot sign with its renewed shares";
    if (std::cmp_greater(away, now.config.sites[site].faults)) {
      return "it is absent, and the Steward protocol could not sign if it renewed its shares";
    }
  }
  // A server sends RefreshDone before it stores its share, so even one that has confirmed the last
  // renewal may need the deals. Share recovery is no substitute, as one faulty helper prevents it.
  if (shares.have_deals && away > 0) {
    return "the change discards the deals from which an absent server would compute its share";
  }
  return std::nullopt;
}

bool keeps_key(const Epoch& now, SiteId site, const Epoch& next) {
  const Bytes identity = now.keys->sites[site].site->identity();
  return std::ranges::any_of(next.keys->sites, [&identity](const crypto::SiteKeys& keys) {
    return keys.site->identity() == identity;
  });
}

}  // namespace steward::epochs
