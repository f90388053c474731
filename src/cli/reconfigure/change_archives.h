// The archives that a change writes beside its key folders, and what is left to do on the
// machines once it is in force.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/install/host_archive.h"
#include "cli/install/metrics_plan.h"
#include "process/own_client.h"

namespace steward::cli {

// What `steward client add` knows of a gateway. The options may be empty.
struct NewGateway {
  std::string site;  // its name
  std::optional<std::uint16_t> port;
  std::string metrics_host;
};

class ChangeArchives {
 public:
  // `own` and `next` must outlive it. `keys` is a directory that has cluster.pub.
  ChangeArchives(const process::OwnClient& own, std::string keys, const epochs::Epoch& next);

  // `files` are the names of what the change has written into the party's key folder `folder`.
  Status add_member(const epochs::Member& member, const std::string& folder,
                    const std::vector<std::string>& files);
  Status add_client(const wire::ListedClient& client, const std::string& folder,
                    const std::optional<NewGateway>& gateway);

  // Writes all archives or none, and returns the instructions. An older file of the same name is
  // renamed, because it may hold the only copy of a key.
  Result<std::vector<std::string>> write(const std::string& directory) const;

 private:
  Status add(const std::string& archive, Party party, const std::string& folder,
             const std::vector<std::string>& files);
  std::string http_of(const ServerConfig& address) const;
  std::string commands(const std::string& directory) const;

  const process::OwnClient& own_;
  const std::string keys_;
  const epochs::Epoch& next_;
  std::optional<MetricsPlan> metrics_;
  bool has_new_target_ = false;                  // of a gateway, which only the plan records
  std::map<std::string, HostArchive> archives_;  // by the name of the file
  std::map<std::string, std::string> hosts_;     // likewise, where the host is known
  std::vector<std::string> notes_;
};

// Updates the targets for Prometheus after the epoch `number` has begun, and returns instructions.
std::vector<std::string> conclude_change(const process::OwnClient& own, std::uint32_t number);

}  // namespace steward::cli
