#include "server/ordering/empty_batches.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class EmptyBatchesTest : public PartTest {
 protected:
  EmptyBatches awaiting_10(bool reminds_only_leader) {
    EmptyBatches batches({{100, 1s}, 200ms, 2s, reminds_only_leader}, box_);
    batches.ask({0, 3}, 10, 0, 4);
    return batches;
  }

  const EmptyBatches::Position leading_{true, {0, 1}, 4};
  const EmptyBatches::Position following_{true, {0, 0}, 4};
};

TEST_F(EmptyBatchesTest, OneIsDueAfterAPauseWithoutAnotherBatch) {
  EmptyBatches batches = awaiting_10(false);
  batches.finish_step(leading_);
  EXPECT_EQ(timer(step::TimerClass::kIdle), Awaited::kQuickest);
  EXPECT_FALSE(batches.is_due());
  batches.on_timer(leading_);
  batches.finish_step(leading_);
  EXPECT_TRUE(batches.is_due());
  batches.finish_step({true, {0, 1}, 5});
  EXPECT_FALSE(batches.is_due());
}

TEST_F(EmptyBatchesTest, NoneIsDueOnceTheSequenceIsReachedOrWithoutAVote) {
  EmptyBatches batches = awaiting_10(false);
  batches.finish_step({true, {0, 1}, 10});
  batches.finish_step({false, {0, 1}, 4});
  EXPECT_FALSE(timer(step::TimerClass::kIdle).has_value());
}

TEST_F(EmptyBatchesTest, AFollowerWaitsLongerAndRemindsTheSite) {
  EmptyBatches batches = awaiting_10(false);
  batches.finish_step(following_);
  EXPECT_EQ(timer(step::TimerClass::kIdle), Awaited::kQuickest + 200ms);
  batches.on_timer(following_);
  EXPECT_TRUE(batches.is_due());
  EXPECT_EQ(take_sent(wire::KIND_INTRODUCTION).at(0).to, box_.others());
}

TEST_F(EmptyBatchesTest, ALeaderThatIsRemindedAloneGetsOneMorePeriod) {
  EmptyBatches batches = awaiting_10(true);
  batches.finish_step(following_);
  batches.on_timer(following_);
  EXPECT_FALSE(batches.is_due());
  EXPECT_EQ(take_sent(wire::KIND_INTRODUCTION).at(0).to, std::vector{following_.leader});
  batches.on_timer(following_);
  EXPECT_TRUE(batches.is_due());
}

}  // namespace
}  // namespace steward::ordering
