// What one machine of a cluster gets: a tar file that is unpacked at /, for the units of
// packaging/.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "common/result.h"

namespace steward::cli {

// A server, a gateway or a client.
struct Party {
  std::string keys;  // its folder of the ceremony
  // Unless it is a client: steward-KIND@INSTANCE.service, and the lines of its environment.
  std::string kind = {};
  std::string instance = {};
  std::string environment = {};
};

// The parties' folders are taken out of `ceremony`, and what is left of them is in there. Throws
// std::system_error.
Status write_host_archive(const std::filesystem::path& archive, const std::string& cluster_file,
                          const std::vector<Party>& parties, const std::filesystem::path& ceremony);

}  // namespace steward::cli
