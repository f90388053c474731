#include "client/trust.h"

#include <algorithm>
#include <utility>

namespace steward::client {

Trust::Trust(std::vector<SiteTrust> sites, Thresholds among_sites)
    : sites_(std::move(sites)), among_sites_(among_sites) {
  for (std::size_t site = 0; site < sites_.size(); ++site) {
    answers_.insert(answers_.end(), sites_[site].servers, true);
    answers_.insert(answers_.end(), sites_[site].trusted_nodes, false);
    site_of_.resize(answers_.size(), site);
  }
}

// The number of sites of which `servers` holds at least `needed(site)`.
template <class Needed>
std::uint32_t Trust::sites_with(const ServerList& servers, Needed needed) const {
  std::uint32_t sites = 0;
  ServerIndex first = 0;
  for (const SiteTrust& site : sites_) {
    const auto is_member = [&](ServerIndex one) {
      return one >= first && one < first + site.servers;
    };
    if (std::ranges::count_if(servers, is_member) >= needed(site)) ++sites;
    first += site.servers + site.trusted_nodes;
  }
  return sites;
}

bool Trust::include_correct(const ServerList& servers) const {
  const auto needed = [](const SiteTrust& site) { return site.thresholds.one_correct; };
  return sites_with(servers, needed) >= among_sites_.one_correct;
}

bool Trust::are_quorum(const ServerList& servers) const {
  const auto needed = [](const SiteTrust& site) { return site.thresholds.quorum; };
  return sites_with(servers, needed) >= among_sites_.quorum;
}

bool Trust::are_majority(const ServerList& servers) const {
  const auto needed = [](const SiteTrust& site) {
    return std::max(site.thresholds.quorum, site.servers / 2 + 1);
  };
  return sites_with(servers, needed) >= among_sites_.quorum;
}

ServerList Trust::fewest(ServerList servers) const {
  std::ranges::sort(servers);
  for (std::size_t at = servers.size(); at-- > 0;) {
    ServerList fewer = servers;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(at));
    if (include_correct(fewer)) servers = std::move(fewer);
  }
  return servers;
}

}  // namespace steward::client
