// What is installed on this machine, or below another root directory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/install/directory.h"
#include "cli/install/party.h"
#include "process/command_line.h"

namespace steward::cli {

class Machine {
 public:
  explicit Machine(std::string root);

  // For the directories of party.h, which only root may change.
  std::string path(const std::string& relative) const { return root_ + "/" + relative; }
  Result<Directory> open(const std::string& relative) const;
  Result<Directory> make(const std::string& relative) const;

  std::optional<Bytes> setting(const std::string& file) const;  // of /etc/steward
  Result<Directory> key_folder(const Party& party) const;
  // Each has its env file, its identity key, cluster.pub and the chain, as far as they exist.
  Result<std::vector<Party>> parties() const;
  // The user steward. Nullopt if the files are to stay the caller's own.
  Result<std::optional<FileOwner>> service_user() const;

  // It is false below another root directory.
  bool runs_systemd() const;
  Status enable(const Party& party, const std::string& permanent_name) const;
  Status disable(const Party& party) const;
  bool is_enabled(const Party& party) const;
  // Whether a member's unit was once enabled from an archive, and is not enabled now.
  bool was_disabled(const Party& member) const;
  // Disables the unit, and removes the drop-in with its name.
  Status remove_unit(const Party& party) const;

 private:
  Status erase(const std::string& directory, const std::string& name) const;

  std::string root_;  // without a slash at its end
};

void add_root_option(process::Verb verb, std::string& root);

// It prints to this process's output.
Status systemctl(std::vector<std::string> arguments);

}  // namespace steward::cli
