#include "sim/attacks/corruption.h"

#include <gtest/gtest.h>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(Corruption, ASiteIsByzantineOnceMoreThanFOfItsServersAre) {
  const auto world =
      *World::make(test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft), {});
  Corruption& corruption = world->corruption();
  corruption.corrupt({{1, 0}}, mute());
  EXPECT_TRUE(world->machine({1, 0}).is_corrupt());
  EXPECT_TRUE(world->checker().distrusts({1, 0}));
  EXPECT_FALSE(corruption.has_byzantine_site());
  corruption.make_twins({1, 1}, 1s);
  EXPECT_TRUE(corruption.is_byzantine(1));
  EXPECT_EQ(corruption.byzantine_site_count(), 1U);
  EXPECT_TRUE(world->clients(1).is_deceived());
}

TEST(Corruption, CrossSiteAnswersProtectTheClientsOfAByzantineSite) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.cross_site_answers = true;
  const auto world = *World::make(config, {});
  world->corruption().corrupt_site(2, mute());
  EXPECT_TRUE(world->corruption().is_byzantine(2));
  EXPECT_FALSE(world->corruption().deceives_clients(2));
  EXPECT_FALSE(world->clients(2).is_deceived());
}

TEST(Corruption, ADrawCanChooseTheFirstSiteAndLeavesTheOthersCorrect) {
  const auto world =
      *World::make(test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft), {});
  const auto told = world->corruption().corrupt_at_random(true);
  ASSERT_FALSE(told.empty());
  EXPECT_TRUE(told.front().starts_with("byzantine: all of site 0"));
  EXPECT_TRUE(world->corruption().is_byzantine(0));
  EXPECT_EQ(world->corruption().byzantine_site_count(), 1U);
}

}  // namespace
}  // namespace steward::sim
