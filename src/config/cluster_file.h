// A cluster file also holds settings that concern only the server that reads it. They are no part
// of a ClusterConfig, so they reach neither the cluster id nor the chain, and servers may differ in
// them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "steward/cluster_config.h"

namespace steward::config {

inline constexpr const char* kCompressionKey = "compression";
// Only this value turns compression on (docs/fault-model.md#what-compression-reveals).
inline constexpr const char* kRiskyCompression = "may-reveal-secrets";
inline constexpr const char* kIgnoredCompression =
    "`compression = true` no longer turns compression on, because the lengths of compressed "
    "traffic can reveal secrets. Remove that line, or accept the risk with "
    "`compression = \"may-reveal-secrets\"`; see steward-fault-model(7)";

enum class Compression : std::uint8_t {
  kOff,
  kIgnored,  // The file says `true`, which `steward init` of release 0.5 wrote unasked.
  kMayRevealSecrets,
};

struct LocalSettings {
  std::optional<Compression> compression;  // It is empty if the file does not say.

  bool compresses() const { return compression == Compression::kMayRevealSecrets; }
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
