#include "server/ordering/composed/proposer.h"

#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class ProposerTest : public ComposedPartTest {
 protected:
  Proposer proposer_{epoch_, queue_, window_, flow_, box_};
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

}  // namespace
}  // namespace steward::ordering
