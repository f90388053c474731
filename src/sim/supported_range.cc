#include "sim/supported_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <sstream>

#include "config/units.h"
#include "wire/bulk.h"

namespace steward::sim {
namespace {

using RangeReasons = std::vector<std::string>;

void add_reason(RangeReasons& reasons, const std::string& reason) {
  if (std::ranges::find(reasons, reason) == reasons.end()) reasons.push_back(reason);
}

// This copies what describes a cluster, so a setting that is added later counts without a mention.
ClusterConfig with_default_settings(const ClusterConfig& config) {
  ClusterConfig usual;
  usual.name = config.name;
  usual.epoch = config.epoch;
  usual.wide = config.wide;
  usual.site_faults = config.site_faults;
  usual.sites = config.sites;
  for (SiteConfig& site : usual.sites) site.scheme.clear();
  usual.topology = config.topology;
  // These keys have no effect on such a cluster.
  usual.open_gateways = config.open_gateways;
  usual.crypto.rsa_bits = config.crypto.rsa_bits;
  usual.timeouts.leader_term = config.timeouts.leader_term;
  return usual;
}

void judge_configuration(const ClusterConfig& config, RangeReasons& reasons) {
  if (config.wide != WideProtocol::kPaxos) {
    add_reason(reasons, fmt::format("wide = \"{}\"", to_string(config.wide)));
  }
  for (const SiteConfig& site : config.sites) {
    if (site.protocol == LocalProtocol::kPbft) continue;
    add_reason(reasons, fmt::format("protocol = \"{}\"", to_string(site.protocol)));
  }
  const std::string usual = "\n" + to_toml(with_default_settings(config));
  std::istringstream lines(to_toml(config));
  for (std::string line; std::getline(lines, line);) {
    if (usual.find("\n" + line + "\n") == std::string::npos) add_reason(reasons, line);
  }
}

// The true links count, whatever the cluster file states. A simulated link without a rate has no
// limit.
void judge_links(const DrawnRun& drawn, RangeReasons& reasons) {
  const Deployment& deployment = drawn.deployment;
  std::vector<LinkConfig> links = {deployment.true_links.value_or(drawn.config.topology.wide)};
  for (const LinkOverride& one : drawn.config.topology.overrides) links.push_back(one.link);
  for (const LinkChange& change : deployment.link_changes) links.push_back(change.links);
  if (deployment.overrun) links.push_back(deployment.overrun->links);
  for (const LinkConfig& link : links) {
    const std::uint64_t rate = link.rate_bits_per_s;
    if (rate == 0 || rate >= wire::kLeastSupportedRate) continue;
    add_reason(reasons, "links of " + config::format_rate(rate));
  }
}

// Real servers have no setting for these limits, and the small ones bind under any heavy load.
void judge_limits(const WorldOptions& world, RangeReasons& reasons) {
  if (world.admission) add_reason(reasons, "small limits of admission");
  if (world.table.sessions != WorldOptions().table.sessions) {
    add_reason(reasons, fmt::format("{} sessions for each key", world.table.sessions));
  }
  if (world.table.awaited_bytes != WorldOptions().table.awaited_bytes) {
    add_reason(reasons, "little room for awaited results");
  }
}

}  // namespace

std::vector<std::string> why_outside_range(const DrawnRun& drawn) {
  RangeReasons reasons;
  judge_configuration(drawn.config, reasons);
  judge_limits(drawn.world, reasons);
  if (drawn.deployment.compression) add_reason(reasons, "compression");
  if (drawn.config.sites.size() > 1) judge_links(drawn, reasons);
  return reasons;
}

std::vector<std::string> why_outside_range(const DrawnRun& drawn, const epochs::Chain& chain) {
  RangeReasons reasons = why_outside_range(drawn);
  for (const auto& epoch : chain.epochs()) judge_configuration(epoch->config, reasons);
  return reasons;
}

}  // namespace steward::sim
