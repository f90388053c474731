#include "process/options.h"

#include <fmt/format.h>

#include <charconv>

namespace steward::process {

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stop != end) return std::nullopt;
  return value;
}

void add_cluster_option(Verb verb, std::string& path) {
  verb.add_option("--cluster", path, "The cluster file (TOML; see docs/configuration.md)")
      .envname("STEWARD_CLUSTER")
      .required();
}

void add_keys_option(Verb verb, std::string& directory) {
  verb.add_option("--keys", directory,
                  "Key folder that contains cluster.pub and this process's secret key")
      .envname("STEWARD_KEYS")
      .required();
}

Status check_site(const ClusterConfig& config, SiteId site) {
  if (site < config.sites.size()) return {};
  return bad_input(
      fmt::format("--site {}: the cluster has sites 0 to {}", site, config.sites.size() - 1));
}

}  // namespace steward::process
