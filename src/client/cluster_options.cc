#include "client/cluster_options.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "wire/agreement.pb.h"
#include "wire/receipt.h"

namespace steward::client {
namespace {

constexpr Duration kFewTimeout = 10ms;
// A leader can delay quorum reads by withholding its Commits, which pace does not notice if no
// update waits. It should not gain much more than pace allows it for an update.
constexpr Duration kQuorumTimeout = 50ms;
// Agreed time lags by up to a tick, and by another second if a reporting server fails.
constexpr Duration kLeastMargin = 3s;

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

// Receipts take the place of a quorum of executors.
SiteTrust trust_in(const SiteConfig& site) {
  const Quorums holders = site.holders();
  if (!site.has_executors()) return {holders.peers, thresholds_of(holders)};
  return {holders.peers, {holders.one_correct(), holders.one_correct()}, site.quorums().peers};
}

}  // namespace

std::vector<ServerId> servers_for(const ClusterConfig& config, SiteId site) {
  std::vector<ServerId> servers;
  for (const SiteId each : sites_for(config, site)) {
    const SiteConfig& one = config.sites[each];
    for (ServerIndex index = 0; index < one.members(); ++index) {
      servers.push_back({each, (one.first_holder() + index) % one.members()});
    }
  }
  return servers;
}

Options options_for(const ClusterConfig& config, SiteId site) {
  std::vector<SiteTrust> sites;
  for (const SiteId each : sites_for(config, site)) {
    sites.push_back(trust_in(config.sites.at(each)));
  }
  const bool is_wide = sites.size() > 1;
  // A read may take two round trips, because it can wait at a site that is one batch behind.
  const Duration travel = is_wide ? 4 * longest_latency(config) : Duration(0);
  Options options;
  options.trust = Trust(std::move(sites), is_wide ? thresholds_of(config.quorums()) : Thresholds());
  options.retry = config.timeouts.client_retry;
  options.query_timeout += travel;
  options.few_timeout = kFewTimeout + travel;
  options.margin = kLeastMargin + 4 * longest_latency(config);
  options.bulk_times.emplace(config);
  // Executors prepare nothing, and the Steward protocol has no order of the site's own.
  if (config.sites.size() == 1 && !config.sites.front().has_executors() &&
      config.wide != WideProtocol::kSteward) {
    options.quorum_timeout = kQuorumTimeout + 4 * config.topology.local.latency;
  }
  return options;
}

std::uint32_t write_replicas(const ClusterConfig& config) {
  std::vector<std::uint32_t> copies;
  copies.reserve(config.sites.size());
  for (const SiteConfig& site : config.sites) copies.push_back(site.quorums().quorum());
  std::ranges::sort(copies);
  copies.resize(config.quorums().quorum());
  return std::accumulate(copies.begin(), copies.end(), 0U) - 1;
}

ReadReceipt receipt_reader(const ClusterConfig& config, SiteId site,
                           std::shared_ptr<const crypto::KeyDirectory> keys) {
  wire::Domain domain = wire::domain_of(*keys, config.epoch);
  return [servers = servers_for(config, site), keys = std::move(keys), domain = std::move(domain)](
             ServerIndex executor, const Bytes& receipt) -> std::optional<Sequence> {
    const SiteId own = servers.at(executor).site;
    const std::vector<Bytes>& nodes = keys->sites[own].servers;
    wire::SignedHeader header;
    wire::Delivery delivery;
    if (!header.ParseFromString(receipt) || header.server() >= nodes.size()) return std::nullopt;
    const Bytes statement =
        wire::server_statement(domain, wire::KIND_DELIVERY, {own, header.server()}, header.body());
    const bool holds =
        keys->signatures->verify(nodes[header.server()], statement, header.signature());
    if (!holds || !delivery.ParseFromString(header.body())) return std::nullopt;
    return wire::executed_up_to(delivery);
  };
}

ClaimSigner claim_checker(const ClusterConfig& config, SiteId site,
                          std::shared_ptr<const crypto::KeyDirectory> keys) {
  return [config, servers = servers_for(config, site), keys = std::move(keys)](
             ServerIndex server, Sequence position, BytesView claim, BytesView signature) {
    const ServerId id = servers.at(server);
    const Bytes& key = keys->sites[id.site].member(id.server);
    const bool holds =
        config.sites[id.site].holds_state(id.server) &&
        keys->signatures->verify(key, wire::claim_statement(*keys, position, claim), signature);
    return holds ? std::optional(key) : std::nullopt;
  };
}

}  // namespace steward::client
