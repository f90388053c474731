// The features that random runs have to combine, since two that work alone can fail together. A
// sweep counts the runs that had each pair of them (tools/seeds --all-pairs).
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "sim/run.h"

namespace steward::sim {

// The names of the features that a finished run has had. `probes` are those that it has reached.
std::vector<std::string> features_of(const ClusterConfig& config, const RunOptions& options,
                                     const Report& report, const ProbeCounts& probes);

class FeaturePairs {
 public:
  void add_run(const std::vector<std::string>& features);
  // One line for each feature and for each pair, with its number of runs or why it is forbidden.
  void print(std::ostream& out) const;

 private:
  std::uint64_t runs_with(const std::string& one, const std::string& other) const;

  std::map<std::pair<std::string, std::string>, std::uint64_t> runs_;
};

}  // namespace steward::sim
