// Puts the chain into the copies of key folders that an operator holds (docs/changing.md). Without
// it, the servers of a site that once was the whole cluster cannot tell a rebuild from their first
// start. These functions read no secret, and write only the file cluster.chain.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::cli {

// Whether the change into the epoch `number` has added members to a cluster of one site.
bool has_grown_from_one_site(const epochs::Chain& chain, std::uint32_t number);

// Fails unless each of the directories can be searched and holds key folders of this cluster, all
// of which this user may write to.
Status check_key_backups(const std::vector<std::string>& backups, const epochs::Chain& chain);

struct UpdatedFolders {
  std::vector<std::string> folders;  // These now contain the chain.
  std::vector<std::string> errors;   // One for each directory or folder that has failed.
};

// Saves the chain in all key folders of its cluster in or below `backups`, and in those directly
// within `ceremony`, a directory that `steward keygen` has made. A failure stops no other folder
// from being updated.
UpdatedFolders update_key_backups(const std::vector<std::string>& backups,
                                  const std::optional<std::string>& ceremony,
                                  const epochs::Chain& chain);

}  // namespace steward::cli
