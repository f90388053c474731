#include "process/cluster_keys.h"

#include <fmt/core.h>

#include "process/installed.h"

namespace steward::process {

namespace {

Status check_keys(const ClusterConfig& config, const std::string& directory,
                  const crypto::ClusterKeys& keys) {
  const auto& sites = keys.directory.sites;
  bool same = keys.cluster == config.name && sites.size() == config.sites.size();
  for (std::size_t i = 0; same && i < sites.size(); ++i) {
    same = sites[i].servers.size() == config.sites[i].servers.size() &&
           sites[i].members() == config.sites[i].members();
  }
  if (!same) {
    return bad_input("the keys in " + directory +
                     " were made for another cluster than the cluster file describes");
  }
  for (std::size_t i = 0; i < sites.size(); ++i) {
    const SiteConfig& site = config.sites[i];
    const std::uint32_t needed =
        site.protocol == LocalProtocol::kPbft ? site.quorums().quorum() : 1;
    const std::uint32_t threshold = sites[i].site->threshold();
    if (threshold >= needed) continue;
    return bad_input(fmt::format(
        "{} of its servers could sign for site '{}' with the keys in {}, and where servers may lie "
        "that takes {}: the keys were made for another protocol; make new ones (steward keygen)",
        threshold, site.name, directory, needed));
  }
  return {};
}

}  // namespace

Result<crypto::ClusterKeys> load_keys_of(const ClusterConfig& config,
                                         const std::string& directory) {
  auto keys = crypto::load_cluster_keys(crypto::cluster_keys_path(directory));
  if (!keys) return advise_on_installed_keys(keys.error(), directory);
  if (Status fit = check_keys(config, directory, *keys); !fit) return fit.error();
  return keys;
}

}  // namespace steward::process
