#include "client/holders.h"

#include <algorithm>
#include <cstddef>

namespace steward::client {
namespace {

// So many of these members leave no quorum outside them. That is f+1, whether they lie or crash.
std::size_t blocking(std::size_t members, std::size_t quorum) {
  return members + 1 - std::max(quorum, members / 2 + 1);
}

std::size_t holders_needed(const SiteTrust& site) {
  return site.trusted_nodes > 0 ? blocking(site.trusted_nodes, 1)
                                : blocking(site.servers, site.thresholds.quorum);
}

}  // namespace

bool Holders::deny(ServerIndex server, std::uint64_t inquiry) {
  const auto copy = last_copies_.find(server);
  if (inquiry > 0 && copy != last_copies_.end() && inquiry <= copy->second) return false;
  holders_.erase(server);
  return true;
}

// With cross-site answers, F+1 sites each need their holders.
bool Holders::should_include(ServerIndex server, const Trust& trust) const {
  if (holders_.contains(server) || repeated_.contains(server) || !trust.takes_updates(server))
    return false;
  std::map<std::size_t, std::size_t> by_site;
  for (const ServerIndex holder : holders_) ++by_site[trust.site_of(holder)];
  const std::size_t site = trust.site_of(server);
  if (by_site.contains(site)) return by_site.at(site) < holders_needed(trust.sites()[site]);
  return by_site.size() < blocking(trust.sites().size(), trust.among_sites().quorum);
}

}  // namespace steward::client
