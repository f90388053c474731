// What `status` says about servers whose protocol thread is stuck in one step.
#pragma once

#include <string>
#include <vector>

#include "cli/client/witnesses.h"

namespace steward::cli {

struct StuckServers {
  // A correct server is among them, so whatever holds it up may hold up all.
  bool include_correct = false;
  std::vector<std::string> problems;
};

StuckServers find_stuck(const ClusterConfig& config, const Statuses& statuses);

}  // namespace steward::cli
