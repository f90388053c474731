#include "gateway/subscriptions/write_barrier.h"

#include <gtest/gtest.h>

#include <string>

namespace steward::gateway {
namespace {

class WriteBarrierTest : public testing::Test {
 protected:
  void change_and_write(const std::string& name) {
    barrier_.note_change();
    holds_.push_back(barrier_.hold(barrier_.mark(), [this, name](bool has_failed) {
      (has_failed ? failed_ : released_) += name;
    }));
  }

  WriteBarrier barrier_;
  std::vector<WriteBarrier::Hold> holds_;
  std::string released_;
  std::string failed_;
};

TEST_F(WriteBarrierTest, AWriteWaitsForTheRegistrationOfEarlierChangesOnly) {
  barrier_.on_begun(true);  // a renewal
  EXPECT_FALSE(barrier_.blocks(barrier_.mark()));
  change_and_write("a");
  change_and_write("b");
  barrier_.on_confirmed();
  EXPECT_EQ(released_, "");
  barrier_.on_begun(true);
  change_and_write("c");
  barrier_.on_confirmed();
  EXPECT_EQ(released_, "ab");
}

TEST_F(WriteBarrierTest, AFloodOfChangesDelaysEachWriteByAFewRegistrations) {
  for (std::size_t round = 1; round < 20; ++round) {
    change_and_write("w");
    barrier_.on_begun(false);
    barrier_.on_confirmed();
    EXPECT_EQ(round - released_.size(), std::min(round, WriteBarrier::kMaxRegistrations - 1));
  }
}

TEST_F(WriteBarrierTest, AFailureEndsAllHoldsAndBlocksNoLaterWrite) {
  change_and_write("a");
  barrier_.on_begun(true);
  change_and_write("b");
  barrier_.on_failed();
  EXPECT_EQ(failed_, "ab");
  barrier_.on_confirmed();  // The registration was repeated.
  EXPECT_FALSE(barrier_.blocks(barrier_.mark()));
}

TEST_F(WriteBarrierTest, ChangesThatNeedNoRegistrationReleaseTheWritesThatStillWait) {
  change_and_write("a");
  holds_.clear();
  change_and_write("b");
  barrier_.on_idle();
  EXPECT_EQ(released_, "b");
}

}  // namespace
}  // namespace steward::gateway
