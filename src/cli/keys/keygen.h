// The key ceremony, for the verbs that hold one.
#pragma once

#include "crypto/keygen.h"
#include "steward/cluster_config.h"

namespace steward::cli {

// `spec` has the rules, and clients and operators beyond those that every cluster gets. Shows its
// progress.
Status make_keys(const ClusterConfig& config, crypto::ClusterKeySpec spec, const std::string& out,
                 const crypto::FileSecretPtr& protection = nullptr);

}  // namespace steward::cli
