#include "server/ordering/recovery/peer_records.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

class PeerRecordsTest : public ::testing::Test {
 protected:
  static wire::Life life(std::uint64_t incarnation, std::uint64_t count) {
    wire::Life life;
    life.set_incarnation(incarnation);
    life.set_nonce(100 + incarnation);
    life.set_line(7);
    life.set_count(count);
    return life;
  }
  bool fits(const wire::Life& life) const {
    wire::Hello hello;
    *hello.mutable_life() = life;
    return records_.fits(1, hello);
  }

  PeerRecords records_{/*byzantine=*/true, {}, {}};
  PeerRecords::Changes changes_;
};

TEST_F(PeerRecordsTest, ADiskThatLacksAHeardStepDoesNotFit) {
  records_.on_hello(1, life(2, 0), {}, false, changes_);
  EXPECT_TRUE(std::exchange(changes_.durable, false));
  EXPECT_TRUE(records_.on_vote(1, life(2, 50), false, changes_));
  EXPECT_FALSE(changes_.durable);
  EXPECT_EQ(records_.take_dirty().at(1).count(), 50U);
  EXPECT_TRUE(fits(life(3, 50)));
  EXPECT_FALSE(fits(life(3, 49)));
  EXPECT_FALSE(records_.on_vote(1, life(1, 60), false, changes_));
}

TEST_F(PeerRecordsTest, AfterALossOfStateAReachIsUnknownUntilThePeerVotes) {
  wire::Life peer = life(2, 0);
  set_reach({1, 500}, peer);
  records_.on_hello(1, peer, {}, false, changes_);
  records_.forget_reaches();
  EXPECT_TRUE(reach_in(records_.of(1)).covers(kUnknownReach));
  records_.on_vote(1, peer, true, changes_);
  EXPECT_EQ(reach_in(records_.of(1)).sequence, 500U);
}

TEST_F(PeerRecordsTest, APeerThatVotesWithoutItsHeardStepsIsOutdatedUntilItRecovers) {
  records_.on_vote(1, life(2, 50), false, changes_);
  records_.on_vote(1, life(2, 49), false, changes_);  // This vote was overtaken.
  records_.on_vote(1, life(3, 50), false, changes_);
  EXPECT_TRUE(records_.outdated_voters().empty());
  records_.on_vote(1, life(4, 49), false, changes_);
  EXPECT_EQ(records_.outdated_voters(), std::set<ServerIndex>{1});
  wire::Life recovered = life(5, 0);
  recovered.set_since(5);
  records_.on_hello(1, recovered, {}, false, changes_);
  EXPECT_TRUE(records_.outdated_voters().empty());
}

}  // namespace
}  // namespace steward::ordering
