#include "cli/status/build_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <vector>

namespace steward::cli {
namespace {

std::string servers_with_build(const ClusterConfig& config, const Statuses& statuses,
                               const std::string& build) {
  std::vector<std::string> parts;
  bool is_everywhere = true;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    std::vector<std::string> numbers;
    for (const auto& [id, status] : statuses) {
      if (id.site == site && status.build() == build) numbers.push_back(to_string(id));
    }
    if (numbers.size() == config.sites[site].members()) {
      parts.push_back("site " + config.sites[site].name);
    } else {
      parts.insert(parts.end(), numbers.begin(), numbers.end());
      is_everywhere = false;
    }
  }
  return is_everywhere ? "all servers" : fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace

std::string describe_builds(const ClusterConfig& config, const Statuses& statuses) {
  std::set<std::string> described;
  std::string lines;
  for (const auto& [id, status] : statuses) {
    const std::string& build = status.build();
    if (build.empty() || !described.insert(build).second) continue;
    lines += fmt::format("build of {}: {}\n", servers_with_build(config, statuses, build), build);
  }
  return lines;
}

}  // namespace steward::cli
