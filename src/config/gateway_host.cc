#include "config/gateway_host.h"

#include <cstddef>
#include <sstream>

namespace steward::config {

std::string gateway_host(const ClusterFile& file, const SiteConfig& site) {
  for (const std::size_t index : file.sites_without_gateway_host) {
    const SiteConfig& first = file.config.sites.at(index);
    if (first.name == site.name && first.gateway_host == site.gateway_host) return "127.0.0.1";
  }
  return site.gateway_host;
}

std::string to_toml_for_new_cluster(const ClusterFile& file) {
  std::istringstream lines(to_toml(file.config));
  std::string text;
  std::size_t site = 0;
  for (std::string line; std::getline(lines, line);) {
    const bool is_omitted =
        line.starts_with("gateway_host = ") && file.sites_without_gateway_host.contains(site++);
    if (!is_omitted && !line.starts_with("open_gateways = ")) text += line + "\n";
  }
  return text;
}

}  // namespace steward::config
