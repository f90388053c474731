// Puts the chain into the key folders of a directory that `steward keygen` has made. A server that
// is rebuilt from such a folder then knows the sites that its cluster has gained. These functions
// read no secret, and write only the file cluster.chain.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/epochs/chain.h"

namespace steward::cli {

// Whether the change into the epoch `number` has added members to a cluster of one site.
bool has_grown_from_one_site(const epochs::Chain& chain, std::uint32_t number);

struct UpdatedFolders {
  std::vector<std::string> folders;  // These now contain the chain.
  std::vector<std::string> errors;   // One for each directory or folder that has failed.
};

// It leaves out the folders of other clusters. A failure stops no other folder from being updated.
UpdatedFolders save_chain_in_key_folders(const std::string& directory, const epochs::Chain& chain);

}  // namespace steward::cli
