// A cluster file from the few things that `steward init` is told.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/result.h"
#include "steward/cluster_config.h"

namespace steward::cli {

struct NewCluster {
  std::string name = "steward";
  std::vector<std::string> sites;     // NAME=HOST[:PORT],…
  std::uint32_t port = 7000;          // of a host's first server that names none
  std::uint32_t gateway_port = 6379;  // of the first site
  LinkConfig links;                   // between the sites; a zero is not written
};

// It tolerates as many liars and lost sites as these allow.
Result<std::string> cluster_file_of(const NewCluster& cluster);

}  // namespace steward::cli
