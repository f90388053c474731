#include "server/ordering/composed/checkpoint_votes.h"

#include <gtest/gtest.h>

#include "crypto/sha256.h"

namespace steward::ordering {
namespace {

class CheckpointVotesTest : public testing::Test {
 protected:
  void vote(ServerIndex peer, Sequence sequence, BytesView state) {
    wire::Checkpoint checkpoint;
    checkpoint.set_sequence(sequence);
    checkpoint.set_digest(crypto::sha256(state).str());
    votes_.note(peer, checkpoint);
  }

  CheckpointVotes votes_{{.peers = 4, .faults = 1, .byzantine = true}};
};

TEST_F(CheckpointVotesTest, TrustsACheckpointOnlyIfACorrectServerHasIt) {
  vote(1, 16, "forged");
  vote(1, 16, "true");
  vote(2, 16, "true");
  EXPECT_FALSE(votes_.vouched_for(0, 32));
  vote(3, 16, "true");
  EXPECT_EQ(votes_.vouched_for(0, 32).value().digest(), crypto::sha256("true").str());
}

TEST_F(CheckpointVotesTest, OffersOnlyACheckpointInTheRange) {
  vote(1, 32, "state");
  vote(2, 32, "state");
  EXPECT_EQ(votes_.vouched_for(31, 32).value().sequence(), 32U);
  EXPECT_FALSE(votes_.vouched_for(32, 64));
  EXPECT_FALSE(votes_.vouched_for(0, 31));
}

TEST_F(CheckpointVotesTest, TakesASilentServerForOneThatLags) {
  vote(1, 32, "later");
  vote(2, 16, "state");
  vote(1, 8, "earlier");
  EXPECT_FALSE(votes_.all_have_reached(16));
  vote(3, 16, "state");
  EXPECT_TRUE(votes_.all_have_reached(16));
  EXPECT_FALSE(votes_.all_have_reached(32));
}

}  // namespace
}  // namespace steward::ordering
