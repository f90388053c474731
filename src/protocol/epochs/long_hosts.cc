#include "protocol/epochs/long_hosts.h"

#include <algorithm>

#include "common/features.h"

namespace steward::epochs {
namespace {

std::optional<std::string> long_host_in(const ClusterConfig& config) {
  for (const SiteConfig& site : config.sites) {
    for (ServerIndex server = 0; server < site.members(); ++server) {
      const std::string& host = site.member(server).host;
      if (host.size() > kLongestFrozenHost) return host;
    }
    if (site.gateway_host.size() > kLongestFrozenHost) return site.gateway_host;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> first_long_host(const Chain& chain, const Epoch& next) {
  const auto has_one = [](const EpochPtr& epoch) {
    return long_host_in(epoch->config).has_value();
  };
  if (std::ranges::any_of(chain.epochs(), has_one)) return std::nullopt;
  return long_host_in(next.config);
}

Status check_long_hosts(const Epoch& next) {
  const auto host = long_host_in(next.config);
  if (!host || Rules(next.keys->rules).has(Feature::kLongHostNames)) return {};
  return bad_input("the host " + *host + " has more than " + std::to_string(kLongestFrozenHost) +
                   " characters, which needs cluster version " +
                   std::to_string(Rules::first_with(Feature::kLongHostNames).number()) +
                   ": run `steward rules --raise` first");
}

}  // namespace steward::epochs
