// The key ceremony, for the verbs that hold one.
#pragma once

#include "crypto/keygen.h"
#include "process/command_line.h"
#include "steward/cluster_config.h"

namespace steward::cli {

// Refuses a new cluster that cannot work, and warns of risky settings. `source` names its file.
Status check_new_cluster(const ClusterConfig& config, const std::string& source);

// --operators-needed and --auditor. `spec` outlives the parsing.
void add_role_options(process::Verb verb, crypto::ClusterKeySpec& spec);

// `spec` has the rules, and all clients except the gateways. Shows its progress.
Status make_keys(const ClusterConfig& config, crypto::ClusterKeySpec spec, const std::string& out,
                 const crypto::FileSecretPtr& protection = nullptr);

}  // namespace steward::cli
