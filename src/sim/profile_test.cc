#include "sim/profile.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <variant>

#include "sim/swarm.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

RunOptions run_of(Profile profile, std::uint64_t seed) {
  RunOptions options;
  options.world.seed = seed;
  options.duration = 10s;
  options.vary_load = true;
  options.profile = profile;
  return options;
}

std::set<std::string> all_draws_of(Profile profile) {
  std::set<std::string> names;
  for (std::uint64_t seed = 1; seed <= 1500; ++seed) {
    RunOptions options = run_of(profile, seed);
    options.reconfigure = seed % 2 == 0;
    options.byzantine = seed % 3 == 0;
    const auto wide = seed % 5 == 0 ? WideProtocol::kSteward : WideProtocol::kPbft;
    const DrawnRun drawn = draw_run(test_cluster(4, 4, LocalProtocol::kPbft, wide), options);
    names.insert(drawn.mechanisms.begin(), drawn.mechanisms.end());
  }
  return names;
}

TEST(Profiles, BulkDrawsEverythingAndSmallLacksOnlyLargeData) {
  std::set<std::string> draws = all_draws_of(Profile::kAny);
  EXPECT_EQ(all_draws_of(Profile::kBulk), draws);
  for (const std::string& name : all_draws_of(Profile::kSmall)) draws.erase(name);
  EXPECT_EQ(draws,
            (std::set<std::string>{"a bad client writes large values", "a burst fills the window",
                                   "a site returns to a large state", "large values"}));
}

TEST(Profiles, SmallRunsHaveALightLoad) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Workload load =
        draw_run(test_cluster(3, 4), run_of(Profile::kSmall, seed)).world.workload;
    EXPECT_TRUE(load.users <= 2 && load.think >= 60ms && load.payload_bytes <= 2048) << seed;
  }
}

TEST(Profiles, DenseRunsVaryTheFamily) {
  std::set<std::string> families;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const DrawnRun drawn = draw_run(test_cluster(1, 4), run_of(Profile::kDense, seed));
    families.insert(drawn.mechanisms.back());
    EXPECT_LE(drawn.config.timeouts.view_change, 300ms);
  }
  EXPECT_EQ(families.size(), 6U);
}

TEST(Profiles, ADenseRunHasOnlyFaultsOfItsFamily) {
  const auto is_ambush = [](const Episode& one) {
    return std::holds_alternative<Ambush>(one.fault);
  };
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RunOptions options = run_of(Profile::kDense, seed);
    options.forced_draws = {"ambushes"};
    FaultPlan plan = plan_of(test_cluster(1, 4), options);
    EXPECT_GT(std::erase_if(plan.episodes, is_ambush), 0U);
    ASSERT_EQ(plan.episodes.size(), 1U);
    EXPECT_TRUE(std::holds_alternative<SetNetwork>(plan.episodes.front().fault));
  }
}

TEST(Profiles, AForcedDrawLeavesTheOthersAsTheyAre) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RunOptions options = run_of(Profile::kSmall, seed);
    auto usual = draw_run(test_cluster(3, 4), options).mechanisms;
    options.forced_draws = {"a long outage"};
    auto forced = draw_run(test_cluster(3, 4), options).mechanisms;
    EXPECT_EQ(std::erase(forced, "a long outage"), 1U);
    std::erase(usual, "a long outage");
    EXPECT_EQ(forced, usual);
  }
}

}  // namespace
}  // namespace steward::sim
