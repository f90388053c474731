#pragma once

#include "steward/cluster_config.h"

namespace steward::library {

inline Status check_for_own_service(const ClusterConfig& config) {
  if (!config.accountability.enabled) return check_cluster_config(config);
  return bad_input(
      "accountability is kept for the key-value store only: take it out of the cluster file");
}

}  // namespace steward::library
