// The limits of messages between sites that depend on the cluster file.
#pragma once

#include <algorithm>
#include <cstddef>

#include "steward/cluster_config.h"
#include "wire/limits.h"

namespace steward::limits {

// It holds for every scheme of site signatures.
inline std::size_t max_wide_certificate_bytes(const ClusterConfig& config) {
  std::size_t signature_bytes = 4096 / 8;  // of the longest RSA key
  for (const SiteConfig& site : config.sites) {
    signature_bytes = std::max(signature_bytes, site.quorums().quorum() * kPlainSignatureBytes);
  }
  return max_wide_certificate_bytes(config.quorums().quorum(), signature_bytes);
}

}  // namespace steward::limits
