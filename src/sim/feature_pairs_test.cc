#include "sim/feature_pairs.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "sim/cluster/flat.h"
#include "sim/seeds.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

bool has_line(const std::ostringstream& out, const std::string& line) {
  return ("\n" + out.str()).find("\n" + line + "\n") != std::string::npos;
}

TEST(FeaturePairs, CountsOnlyWhatOneRunHasHadTogether) {
  FeaturePairs pairs;
  pairs.add_run({"key renewal", "bit rot"});
  pairs.add_run({"key renewal", "bit rot", "lost site"});
  pairs.add_run({"deadlines"});
  std::ostringstream out;
  pairs.print(out);
  EXPECT_TRUE(has_line(out, "feature drawn in     2 runs: bit rot")) << out.str();
  EXPECT_TRUE(has_line(out, "pair drawn in     2 runs: key renewal + bit rot"));
  EXPECT_TRUE(has_line(out, "pair drawn in     1 runs: bit rot + lost site"));
  EXPECT_TRUE(has_line(out, "pair drawn in     0 runs: deadlines + bit rot"));
  EXPECT_TRUE(has_line(out,
                       "pair is forbidden: start as Steward protocol + trusted nodes: the Steward "
                       "protocol runs only in PBFT sites"));
}

TEST(FeaturePairs, AnOperatorWhoHasChangedNothingIsNoChange) {
  const ClusterConfig config = test_cluster(1, 3, LocalProtocol::kTrusted);
  RunOptions options;
  options.reconfigure = true;
  using Names = std::vector<std::string>;
  EXPECT_EQ(features_of(config, options, {}, {{"store enters a new epoch", 0}}),
            Names{"trusted nodes"});
  EXPECT_EQ(features_of(config, options, {}, {{"store enters a new epoch", 3}}),
            (Names{"trusted nodes", "change of the configuration"}));
}

TEST(FeaturePairs, ASweepAddsUpThoseOfItsRuns) {
  Sweep sweep;
  sweep.compositions.push_back({"--flat paxos/3", *flat_cluster("paxos/3")});
  sweep.options.duration = 500ms;
  sweep.options.load = 100ms;
  sweep.options.faults = kNoFaults;
  sweep.options.world.workload.think = 10ms;
  sweep.options.world.workload.as_gateway = true;
  sweep.options.world.bad_clients = 1;
  sweep.last = 2;
  sweep.print_pairs = true;
  std::ostringstream out;
  EXPECT_TRUE(run_seeds(sweep, out));
  EXPECT_TRUE(has_line(out, "pair drawn in     2 runs: packs + bad client")) << out.str();
  EXPECT_TRUE(has_line(out, "pair drawn in     0 runs: packs + bit rot"));
}

}  // namespace
}  // namespace steward::sim
