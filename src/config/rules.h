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

// The first bad address with which the cluster cannot work even on one machine.
std::optional<Violation> find_unusable_address(const ClusterConfig& config);

// Whether Byzantine sites could enlarge the proofs in a site's view change until it no longer fits
// into one message.
std::optional<Violation> find_oversized_view_change(const ClusterConfig& config);

// A bad address or an oversized view change. Release 0.2 accepted both in a cluster file, so a new
// cluster only gets a warning. A change of the configuration must not introduce them.
std::optional<Violation> find_risky_setting(const ClusterConfig& config);

}  // namespace steward::config
