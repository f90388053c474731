// Where the archives of `steward init` put a machine's cluster file and keys.
#pragma once

#include <string>

#include "common/ids.h"
#include "common/result.h"

namespace steward::process {

inline constexpr const char* kInstalledClusterFile = "/etc/steward/cluster.toml";
inline constexpr const char* kServiceFolders = "/var/lib/steward/";

bool has_installed_cluster();

// The folders need not exist.
std::string installed_client_keys(const std::string& client);
// That is server-S-I, or else the only server-NAME whose key was made with this number.
std::string installed_server_keys(ServerId id, bool is_trusted_node);

// The number with which the server key in `folder` says that it was made. Nothing is verified.
Result<ServerId> number_of_server_key(const std::string& folder);

// `error` came from reading the key folder `directory`. Adds the remedy if that is an installed
// folder, which the user may never have named.
Error advise_on_installed_keys(Error error, const std::string& directory);

}  // namespace steward::process
