// The changes of the configuration that start and stop the Accountability Graph.
#pragma once

#include <string>
#include <vector>

#include "process/command_line.h"
#include "steward/cluster_config.h"

namespace steward::cli {

// It adds `steward graph start` and `steward graph stop`.
void add_graph_start_and_stop(process::Verb graph, int& exit_code);

// What every operator has to know before approving such a change. It is empty for any other.
std::vector<std::string> consequences_for_graph(const ClusterConfig& now,
                                                const ClusterConfig& next);

}  // namespace steward::cli
