// Seeds that mix all kinds of faults, over all compositions. A sample: CONTRIBUTING.md has the
// command for many.
#include <gtest/gtest.h>

#include <sstream>

#include "sim/cluster/flat.h"
#include "sim/seeds.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

void swarm(const std::string& name, const ClusterConfig& config, std::uint64_t last,
           Profile profile = Profile::kAny, bool is_strict = true) {
  Sweep sweep;
  sweep.options.is_strict = is_strict;
  sweep.compositions.push_back({name, config});
  sweep.options.vary_load = true;
  sweep.options.profile = profile;
  sweep.last = last;
  sweep.replay = [](const Composition& composition, std::uint64_t seed) {
    return "seed " + std::to_string(seed) + " of " + composition.arguments;
  };
  std::ostringstream out;
  EXPECT_TRUE(run_seeds(sweep, out)) << out.str();
}

void flat_seeds(const std::string& name, std::uint64_t last) {
  swarm("--flat " + name, *flat_cluster(name), last);
}

TEST(Swarm, FlatPbftOf4) { flat_seeds("pbft/4", 20); }
TEST(Swarm, FlatPbftOf7) { flat_seeds("pbft/7", 10); }
TEST(Swarm, FlatPbftOf10) { flat_seeds("pbft/10", 5); }
TEST(Swarm, FlatPaxosOf3) { flat_seeds("paxos/3", 20); }
TEST(Swarm, FlatPaxosOf5) { flat_seeds("paxos/5", 10); }

TEST(Swarm, PaxosOverPbft) { swarm("3 sites of 4", test_cluster(3, 4), 10, Profile::kSmall); }
TEST(Swarm, PaxosOverPaxos) {
  swarm("3 sites of 3", test_cluster(3, 3, LocalProtocol::kPaxos), 10);
}
TEST(Swarm, PbftOverPbft) {
  swarm("4 sites of 4", test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft), 5);
}
TEST(Swarm, PbftOverPaxos) {
  swarm("4 sites of 3", test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft), 5);
}

// Some of these seeds overload tiny limits of admission, or drop the single frames of a link. They
// must stay safe and recover, but bounds on time hold only inside the supported range.
TEST(Swarm, PaxosOverSingle) {
  swarm("3 sites of 1", test_cluster(3, 1, LocalProtocol::kSingle), 20, Profile::kAny,
        /*is_strict=*/false);
}
TEST(Swarm, PbftOverSingle) {
  swarm("4 sites of 1", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft), 20,
        Profile::kAny, /*is_strict=*/false);
}

}  // namespace
}  // namespace steward::sim
