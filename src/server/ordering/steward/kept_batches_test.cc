#include "server/ordering/steward/kept_batches.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "server/ordering/testing/backlog_votes.h"

namespace steward::ordering {
namespace {

// There are five sites, so a batch needs two Accepts.
class KeptBatchesTest : public ::testing::Test {
 protected:
  void order(Sequence n, const wire::BatchPtr& batch) {
    EXPECT_TRUE(kept_.add_vote(n, accept_by(1, 0, n, batch)));
    EXPECT_TRUE(kept_.add_vote(n, proposal_by(0, 0, n, batch)));
    EXPECT_TRUE(kept_.add_vote(n, accept_by(2, 0, n, batch)));
  }

  const wire::BatchPtr batch_ = wire::make_batch({"one"});
  const wire::BatchPtr other_ = wire::make_batch({"other"});
  BacklogInMemory store_;
  KeptBatches kept_{store_, 5};
};

TEST_F(KeptBatchesTest, NeedsAMajorityForOneBatchInOneView) {
  kept_.add_vote(7, proposal_by(0, 0, 7, other_));
  kept_.add_vote(7, accept_by(2, 0, 7, batch_));
  kept_.add_vote(7, proposal_by(1, 1, 7, batch_));
  kept_.add_vote(7, accept_by(3, 1, 7, other_));
  kept_.add_vote(7, accept_by(4, 1, 7, batch_));
  EXPECT_FALSE(kept_.add_vote(7, accept_by(1, 1, 7, batch_)));  // That site leads.
  EXPECT_EQ(kept_.followed_from(6), 6U);
  kept_.add_vote(7, accept_by(2, 1, 7, batch_));
  ASSERT_EQ(kept_.followed_from(6), 7U);
  EXPECT_EQ(kept_.read(7).batch->digest, batch_->digest);
  EXPECT_EQ(kept_.read(7).votes.size(), 3U);
}

TEST_F(KeptBatchesTest, StoresNoRepeatNoOlderViewAndNothingForAnOrderedBatch) {
  kept_.add_vote(1, proposal_by(1, 1, 1, batch_));
  order(2, batch_);
  const std::uint64_t bytes = kept_.bytes();
  EXPECT_FALSE(kept_.add_vote(1, proposal_by(1, 1, 1, batch_)));
  EXPECT_FALSE(kept_.add_vote(1, proposal_by(0, 0, 1, other_)));
  EXPECT_FALSE(kept_.add_vote(2, proposal_by(1, 1, 2, other_)));
  EXPECT_EQ(kept_.bytes(), bytes);
}

TEST_F(KeptBatchesTest, JoinsRunsAndReleasesWhatIsExecuted) {
  const wire::BatchPtr large = wire::make_batch({Bytes(5 << 20, 'x')});
  order(3, wire::make_batch({}));
  order(1, batch_);
  EXPECT_EQ(kept_.followed_from(0), 1U);
  order(2, large);
  EXPECT_EQ(kept_.followed_from(0), 3U);
  EXPECT_EQ(kept_.read(2).batch->digest, large->digest);
  kept_.release_some(2);
  EXPECT_LT(kept_.bytes(), 1000U);
  EXPECT_TRUE(kept_.read(3).batch->items.empty());
}

TEST_F(KeptBatchesTest, RemembersABoundedNumberOfGaps) {
  for (Sequence run = 0; run <= KeptBatches::kMaxRuns; ++run) order(2 * run + 1, batch_);
  EXPECT_EQ(kept_.followed_from(0), 1U);
  EXPECT_EQ(kept_.followed_from(2), 2U);
  EXPECT_EQ(kept_.followed_from(4), 5U);
}

}  // namespace
}  // namespace steward::ordering
