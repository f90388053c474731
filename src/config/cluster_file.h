// A cluster file also holds settings that concern only the server that reads it. They are no part
// of a ClusterConfig, so they reach neither the cluster id nor the chain, and servers may differ in
// them.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "steward/cluster_config.h"

namespace steward::config {

inline constexpr const char* kCompressionKey = "compression";

struct LocalSettings {
  std::optional<bool> compression;  // It is empty if the file does not say.
};

struct ClusterFile {
  ClusterConfig config;
  LocalSettings local;
  std::set<std::size_t> sites_without_gateway_host;  // by number
};

// These have the errors of parse_cluster_config and load_cluster_config.
Result<ClusterFile> parse_cluster_file(const std::string& toml, const std::string& source_name);
Result<ClusterFile> load_cluster_file(const std::string& path);

}  // namespace steward::config
