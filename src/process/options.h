// Options that several subcommands share. A flag overrides the environment, and that the default.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "process/command_line.h"
#include "steward/cluster_config.h"

namespace steward::process {

void add_cluster_option(Verb verb, std::string& path);    // --cluster, STEWARD_CLUSTER
void add_keys_option(Verb verb, std::string& directory);  // --keys, STEWARD_KEYS

// Of decimal digits and nothing else.
std::optional<std::uint64_t> whole_number(std::string_view text);

// Whether the cluster has the site that --site names.
Status check_site(const ClusterConfig& config, SiteId site);

}  // namespace steward::process
