// What one machine of a cluster gets: a tar file that `steward install` or tar unpacks at /.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/install/party.h"

namespace steward::cli {

struct HostArchive {
  // The files of /etc/steward by name: cluster.toml, cluster.chain and those of metrics_plan.h.
  std::map<std::string, Bytes> settings = {};
  std::vector<Party> parties = {};
};

Bytes encode_archive(const HostArchive& archive);
// Refuses every member that `encode_archive` could not have written, except the directories above
// those that it could.
Result<HostArchive> decode_archive(BytesView tar);

bool is_shared_setting(const std::string& file);
unsigned mode_of_key_file(const std::string& file);

// Adds these files of the key folder `folder` to the party.
Status read_key_files(const std::string& folder, const std::vector<std::string>& files,
                      Party& party);

// "host-ADDRESS.tar", with nothing that a shell, scp or tar would take for more than a name.
std::string archive_of_host(std::string host);

// The command that installs the archive at `path` on `host`, and leaves no copy there.
std::string install_command(const std::string& path, const std::string& host);

}  // namespace steward::cli
