#include "client/cluster_options.h"

namespace steward::client {
namespace {

constexpr Duration kFewTimeout = 10ms;

std::vector<SiteId> sites_for(const ClusterConfig& config, SiteId own) {
  std::vector<SiteId> sites = {own};
  for (SiteId site = 0; config.cross_site_answers && site < config.sites.size(); ++site) {
    if (site != own) sites.push_back(site);
  }
  return sites;
}

// One answer will do from peers that only crash.
Thresholds thresholds_of(const Quorums& quorums) {
  return {quorums.one_correct(), quorums.byzantine ? quorums.quorum() : 1};
}

}  // namespace

std::vector<ServerId> servers_for(const ClusterConfig& config, SiteId site) {
  std::vector<ServerId> servers;
  for (const SiteId each : sites_for(config, site)) {
    for (ServerIndex index = 0; index < config.sites[each].servers.size(); ++index) {
      servers.push_back({each, index});
    }
  }
  return servers;
}

Options options_for(const ClusterConfig& config, SiteId site) {
  std::vector<SiteTrust> sites;
  for (const SiteId each : sites_for(config, site)) {
    const Quorums quorums = config.sites.at(each).quorums();
    sites.push_back({quorums.peers, thresholds_of(quorums)});
  }
  const bool is_wide = sites.size() > 1;
  // A read may take two round trips, because it can wait at a site that is one batch behind.
  const Duration travel = is_wide ? 4 * longest_latency(config) : Duration(0);
  Options options;
  options.trust = Trust(std::move(sites), is_wide ? thresholds_of(config.quorums()) : Thresholds());
  options.retry = config.timeouts.client_retry;
  options.query_timeout += travel;
  options.few_timeout = kFewTimeout + travel;
  return options;
}

}  // namespace steward::client
