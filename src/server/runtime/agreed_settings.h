// What every server has to compute the replicated state with: one that does otherwise would be a
// faulty one. It stands in each store (store_claim.h), and servers compare it when they connect.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "steward/cluster_config.h"

namespace steward::runtime {

// Names, as in the cluster file, and values.
using Settings = std::vector<std::pair<std::string, std::string>>;

// Stores hold these very lines: who changes one makes them all unreadable.
Settings agreed_settings(const ClusterConfig& config);
// Those of which the first release kept no record, though the state depends on them as well.
Settings more_agreed_settings(const ClusterConfig& config);
// What others are to have in their cluster file, too. The name changes nothing, but two clusters
// that are mixed up differ in it; so do two ceremonies in their keys.
Settings settings_to_compare(const ClusterConfig& config, const Bytes& cluster_id);

}  // namespace steward::runtime
