#include "server/ordering/composed/proposer.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class ProposerTest : public PacePartTest {
 protected:
  ProposerTest() : PacePartTest({0, 1}, three_sites_with_long_log()) {}

  void begin_pause() {
    time_proposals(240ms);
    shared_.spacing.follow({true, 10, 2});
  }

  SpareEvents spare_{epoch_.cluster, machine_, queue_, box_};
  Proposer proposer_{epoch_, queue_, window_, flow_, shared_.spacing, spare_, box_};
};

TEST_F(ProposerTest, GathersWhileABatchIsInFlight) {
  enqueue(update(1));
  EXPECT_EQ(proposer_.next_batch({0, true})->items.size(), 1U);
  enqueue(update(2));
  enqueue(update(3));
  EXPECT_EQ(proposer_.next_batch({0, true}), nullptr);
  EXPECT_EQ(proposer_.next_batch({1, true})->items.size(), 2U);
}

TEST_F(ProposerTest, ANewViewForgetsTheBatchesInFlight) {
  enqueue(update(1));
  ASSERT_NE(proposer_.next_batch({0, true}), nullptr);
  proposer_.on_new_view();
  enqueue(update(1));
  EXPECT_NE(proposer_.next_batch({0, true}), nullptr);
}

TEST_F(ProposerTest, ProposesNoUpdateBeforeTheSiteHasStarted) {
  enqueue(update(1));
  EXPECT_EQ(proposer_.next_batch({.site_leads = true, .only_start = true}), nullptr);
}

TEST_F(ProposerTest, ProposesOneEmptyBatchAtATime) {
  EXPECT_EQ(proposer_.next_batch({}), nullptr);
  EXPECT_TRUE(proposer_.next_batch({.empty_is_due = true})->items.empty());
  EXPECT_EQ(proposer_.next_batch({.empty_is_due = true}), nullptr);
}

TEST_F(ProposerTest, ShowsThatItIsAliveWhileItHoldsAnUpdateBack) {
  window_.close_shared(true);
  enqueue(update(1, Bytes(100'000, 'x')));
  EXPECT_EQ(proposer_.next_batch({0, true}), nullptr);
  flow_.on_waited(epoch_.cluster.timeouts.view_change / 8);
  const wire::BatchPtr batch = proposer_.next_batch({0, true});
  ASSERT_NE(batch, nullptr);
  EXPECT_TRUE(batch->items.empty());
}

TEST_F(ProposerTest, OnlyUpdatesWaitForThePause) {
  begin_pause();
  enqueue(update(1));
  EXPECT_EQ(proposer_.next_batch({0, true}), nullptr);
  enqueue(accept_of_site_1(1, 1));
  EXPECT_EQ(proposer_.next_batch({0, true})->items.size(), 1U);
  enqueue(update(2));
  EXPECT_EQ(proposer_.next_batch({1, true}), nullptr);
  pass(20ms);
  EXPECT_EQ(proposer_.next_batch({1, true})->items.size(), 2U);
}

// Its followers have timed it for a pause already.
TEST_F(ProposerTest, ADemandedUpdateEndsThePause) {
  begin_pause();
  queue_.hurry_update(key_of(update(1)), update(1).encoded, 2);
  EXPECT_NE(proposer_.next_batch({0, true}), nullptr);
}

TEST_F(ProposerTest, HalfABatchOfBytesEndsThePause) {
  begin_pause();
  enqueue(update(1, Bytes(epoch_.cluster.ordering.max_batch_bytes / 2, 'x')));
  EXPECT_NE(proposer_.next_batch({0, true}), nullptr);
}

TEST_F(ProposerTest, ASpareVoteWaitsForAnUpdateOrForItsTimer) {
  commit_first_batch();
  enqueue(accept_of_site_1(1, 1));
  EXPECT_EQ(proposer_.next_batch({0, true}), nullptr);
  enqueue(update(1));
  EXPECT_EQ(proposer_.next_batch({0, true})->items.size(), 2U);
  enqueue(accept_of_site_1(2, 1));
  EXPECT_EQ(proposer_.next_batch({1, true}), nullptr);
  spare_.on_timer();
  EXPECT_NE(proposer_.next_batch({1, true}), nullptr);
}

}  // namespace
}  // namespace steward::ordering
