// One Byzantine server or site tries to cause more bytes than are its due, or to keep a needed
// event from being ordered. The checker watches for padding, repeats and repeated replies.
#include <gtest/gtest.h>

#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class BoundedEffects : public WorldCase {
 protected:
  void expect_leader_replaced_for_swelling(WideProtocol wide) {
    for (const Swelling how : {Swelling::kPadsBatch, Swelling::kPadsItem, Swelling::kRepeatsItem}) {
      make(test_cluster(3, 4, LocalProtocol::kPbft, wide), 1, 200ms);
      world_->run_for(1s);
      world_->corrupt({{0, 0}}, swell_proposals(how));
      expect_live(6s, 20);
      EXPECT_NE(status({0, 1}).local_leader(), 0U);
    }
  }
};

TEST_F(BoundedEffects, ALeaderThatPadsOrRepeatsIsReplaced) {
  expect_leader_replaced_for_swelling(WideProtocol::kPaxos);
}

TEST_F(BoundedEffects, ARepresentativeThatPadsOrRepeatsIsReplaced) {
  expect_leader_replaced_for_swelling(WideProtocol::kSteward);
}

TEST_F(BoundedEffects, JunkAsRenewalMessagesIsNotOrdered) {
  make(test_cluster(1, 4), 0);
  world_->corrupt({{0, 2}}, flood_renewals());
  world_->run_for(20s);
  EXPECT_EQ(status({0, 3}).local_committed(), 0U);
  EXPECT_EQ(status({0, 3}).local_view(), 0U);
}

TEST_F(BoundedEffects, ALeaderThatIgnoresAComplaintAboutItsDealIsReplaced) {
  ClusterConfig config = test_cluster(1, 4);
  config.crypto.scheme = "bls12-381";
  config.crypto.refresh_interval = 20s;
  make(config, 1, 100ms);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(lie_in_renewal());
  strategies.push_back(censor_in_turn(EventKind::kComplaints, 1000s));
  world_->corrupt({{0, 0}}, std::move(strategies));
  world_->run_for(40s);
  const wire::StatusReply victim = status({0, 1});
  EXPECT_GT(victim.local_view(), 0U);
  EXPECT_GT(victim.share_epoch(), 0U);
  EXPECT_EQ(victim.own_share_epoch(), victim.share_epoch());
}

TEST_F(BoundedEffects, ALeaderSiteThatPadsItsMessagesStopsNobody) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.ordering.wide_checkpoint_interval = 4;
  make(config, 1, 100ms);
  world_->run_for(2s);
  world_->corruption().corrupt_site(0, padding_site(world_->corruption().seal_of(0), 1));
  expect_live(20s, 15);
}

}  // namespace
}  // namespace steward::sim
