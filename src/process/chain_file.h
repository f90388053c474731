// The chain of a cluster's configurations, in a file beside its cluster file
// (docs/changing.md). There is none until the configuration has changed.
#pragma once

#include <string>

#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::process {

// cluster.chain for cluster.toml.
std::string chain_path(const std::string& cluster_file);

// Begins with `first`, which was read from `cluster_file`, and the cluster.pub in `keys`.
Result<epochs::Chain> load_first_epoch(const ClusterConfig& first, const std::string& keys);
// Appends the links of the file, if there is one.
Status extend_from_file(const std::string& cluster_file, epochs::Chain& chain);

// Replaces the file in one step, unless that holds as much already.
Status save_chain(const std::string& cluster_file, const epochs::Chain& chain);

// A party that may not write beside the cluster file, as under systemd, uses its key folder.
struct ChainFiles {
  std::string cluster_file;
  std::string key_folder;

  Status extend(epochs::Chain& chain) const;  // from both
  Status save(const epochs::Chain& chain) const;
  std::string path() const;  // of the file that `save` writes
};
Status save_in_key_folder(const std::string& folder, const epochs::Chain& chain);

// The newest configuration that the files tell of. It is not verified, and serves only to look up
// the names that a user has typed.
Result<ClusterConfig> peek_at_config(const std::string& cluster_file);

}  // namespace steward::process
