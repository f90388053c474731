// What makes a cluster impossible or senseless, whatever file it came from.
#pragma once

#include <optional>
#include <string>

#include "steward/cluster_config.h"

namespace steward::config {

struct Violation {
  std::string key;     // as a path in the cluster file: "site[1].faults"
  std::string reason;  // reads on after "key 'x': "
};

// The first rule that `config` breaks, in the order of the file's sections.
std::optional<Violation> find_violation(const ClusterConfig& config);

// The first address that is ambiguous, or at which other machines cannot reach a server.
std::optional<Violation> find_bad_address(const ClusterConfig& config);

// Stricter rules, which existing clusters cannot be held to: there is no bad address, and a site's
// view change fits into one message even if Byzantine sites make every proof in it as large as they
// may.
std::optional<Violation> find_violation_in_new_cluster(const ClusterConfig& config);

}  // namespace steward::config
