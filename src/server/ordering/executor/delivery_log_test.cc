#include "server/ordering/executor/delivery_log.h"

#include <gtest/gtest.h>

#include "server/ordering/executor/testing/deliveries.h"

namespace steward::delivery {
namespace {

class DeliveryLogTest : public ::testing::Test {
 protected:
  void execute_waiting() {
    while (const wire::BatchPtr batch = log_->take_next(executed_)) {
      EXPECT_EQ(batch->digest, testing::batch_at(++executed_)->digest);
      if (executed_ % testing::kInterval == 0) log_->on_checkpoint(testing::state_at(executed_));
    }
    log_->check_invariants();
  }
  void deliver(Sequence first, Sequence last, Sequence confirmed = 0) {
    for (Sequence sequence = first; sequence <= last; ++sequence) {
      log_->add(testing::delivered(sequence, confirmed));
      execute_waiting();
    }
  }
  void install(Sequence checkpoint) {
    log_->add(testing::delivered(0, checkpoint));
    executed_ = checkpoint;
    log_->on_checkpoint(testing::state_at(checkpoint));
    execute_waiting();
  }
  Status restart(const std::vector<agreement::Record>& records) {
    log_ = std::make_unique<DeliveryLog>(testing::kInterval, box_);
    executed_ -= executed_ % testing::kInterval;
    return log_->load(records);
  }
  // The checkpoint that an executor is told to fetch, or 0.
  Sequence offered() const {
    const auto message = log_->state_message();
    if (!message) return 0;
    const auto body = testing::parsed<wire::TrustedSiteMessage>(message->body);
    return testing::said_by(body.shown_state()).confirmed().sequence();
  }

  step::Outbox box_{{0, 3}, 3};
  testing::RecordDisk disk_;
  std::unique_ptr<DeliveryLog> log_ = std::make_unique<DeliveryLog>(testing::kInterval, box_);
  Sequence executed_ = 0;
};

TEST_F(DeliveryLogTest, GivesEachBatchOnceAndInOrder) {
  deliver(3, 4);
  EXPECT_EQ(executed_, 0U);
  EXPECT_EQ(log_->first_waiting(), 3U);
  EXPECT_EQ(log_->proven(), 4U);
  EXPECT_TRUE(disk_.after_write(box_).empty());
  deliver(1, 4);
  EXPECT_EQ(executed_, 4U);
  EXPECT_EQ(log_->first_waiting(), std::nullopt);
  EXPECT_EQ(disk_.after_write(box_).size(), 4U);
}

TEST_F(DeliveryLogTest, KeepsOnlySoManyBatchesBehindAGapAndStillTakesTheNextOne) {
  deliver(2, DeliveryLog::kMostWaiting + 11);
  EXPECT_EQ(log_->first_waiting(), 12U);
  deliver(1, 1);
  EXPECT_EQ(executed_, 1U);
}

TEST_F(DeliveryLogTest, KeepsOnlySoManyBytesBehindAGap) {
  for (Sequence sequence = 2; sequence <= 41; ++sequence) {
    log_->add(testing::delivered(sequence, 0, DeliveryLog::kMostWaitingBytes / 32));
  }
  EXPECT_EQ(log_->first_waiting(), 11U);
}

TEST_F(DeliveryLogTest, SuppliesTheBatchesSinceThePreviousCheckpoint) {
  deliver(1, 15);
  EXPECT_EQ(offered(), 0U);
  deliver(16, 18, 8);
  EXPECT_FALSE(log_->batch_message(8));
  const step::Outgoing message = log_->batch_message(9).value();
  EXPECT_EQ(message.attachment->digest, testing::batch_at(9)->digest);
  EXPECT_EQ(testing::parsed<wire::TrustedSiteMessage>(message.body).shown_delivery(),
            testing::delivered(9).receipt);
  EXPECT_EQ(offered(), 8U);
  EXPECT_EQ(disk_.after_write(box_).at(1).sequence, 9U);
}

TEST_F(DeliveryLogTest, ARestartKeepsTheLastTwoCheckpointsAndWritesNoBatchAgain) {
  deliver(1, 15);
  deliver(16, 23, 8);
  deliver(24, 26, 16);
  ASSERT_TRUE(restart(disk_.after_write(box_)).ok());
  execute_waiting();
  EXPECT_EQ(executed_, 26U);
  EXPECT_EQ(log_->proven(), 26U);
  ASSERT_EQ(log_->checkpoints().size(), 2);
  EXPECT_EQ(log_->checkpoints()[0].sequence(), 16U);
  EXPECT_EQ(log_->checkpoints()[1].sequence(), 24U);
  EXPECT_TRUE(log_->batch_message(17));
  EXPECT_TRUE(box_.output().write.puts.empty());
}

TEST_F(DeliveryLogTest, AReceiptCoversEachStoredCheckpointAfterARestart) {
  deliver(1, 8);
  ASSERT_TRUE(restart(disk_.after_write(box_)).ok());
  EXPECT_EQ(log_->proven(), 8U);
  install(32);
  ASSERT_TRUE(restart(disk_.after_write(box_)).ok());
  EXPECT_EQ(log_->proven(), 32U);
}

TEST_F(DeliveryLogTest, RefusesARecordWhoseBatchIsNotThatOfItsReceipt) {
  deliver(1, 1);
  std::vector<agreement::Record> records = disk_.after_write(box_);
  auto stored = testing::parsed<wire::StoredDelivery>(records.at(0).data);
  stored.set_batch(testing::batch_at(2)->encoded);
  records[0].data = stored.SerializeAsString();
  EXPECT_FALSE(restart(records).ok());
}

// It has neither checkpoint 8 nor the batches up to 16, so it could not help anybody with those.
TEST_F(DeliveryLogTest, OffersTheInstalledCheckpointAlthoughALaterBatchNamesAnOlderOne) {
  deliver(17, 20, 8);
  install(16);
  ASSERT_EQ(executed_, 20U);
  EXPECT_EQ(offered(), 16U);
  EXPECT_EQ(testing::said_by(log_->receipt()).sequence(), 20U);
  ASSERT_TRUE(restart(disk_.after_write(box_)).ok());
  EXPECT_EQ(offered(), 16U);
  EXPECT_EQ(log_->proven(), 20U);
}

}  // namespace
}  // namespace steward::delivery
