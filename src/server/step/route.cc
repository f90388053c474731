#include "server/step/route.h"

#include <algorithm>

namespace steward::step {
namespace {

// A holder of the state, and then its relay if it needs one.
std::vector<ServerId> end_of_route(const ClusterConfig& config, ServerId holder,
                                   ServerIndex relay) {
  if (holder.site >= config.sites.size()) return {};
  const SiteConfig& site = config.sites[holder.site];
  if (!site.holds_state(holder.server) || relay >= site.servers.size()) return {};
  if (!site.has_executors()) return {holder};
  return {holder, {holder.site, relay}};
}

}  // namespace

std::vector<ServerId> hops_of(const ClusterConfig& config, const wire::Route& route) {
  std::vector<ServerId> hops = end_of_route(config, asker_of(route), route.asker_relay());
  const std::vector<ServerId> far = end_of_route(config, source_of(route), route.source_relay());
  if (hops.empty() || far.empty() || are_linked(config, hops.front(), far.front())) return {};
  hops.insert(hops.end(), far.rbegin(), far.rend());
  return hops;
}

std::optional<ServerId> next_hop(const ClusterConfig& config, const wire::Route& route,
                                 ServerId self, Towards direction) {
  std::vector<ServerId> hops = hops_of(config, route);
  if (direction == Towards::kAsker) std::ranges::reverse(hops);
  const auto here = std::ranges::find(hops, self);
  if (hops.end() - here < 2) return std::nullopt;
  return *std::next(here);
}

}  // namespace steward::step
