#include "gateway/subscriptions/outbox.h"

#include <gtest/gtest.h>

namespace steward::gateway {
namespace {

class OutboxTest : public testing::Test {
 protected:
  void add(const Bytes& text) { outbox_.add_message(std::make_shared<const Push>(text, total_)); }
  bool write() { return outbox_.write(Protocol::kResp3, true, {}, out_); }

  std::size_t total_ = 0;
  Outbox outbox_{total_};
  Bytes out_;
};

TEST_F(OutboxTest, CommandsGetTheirTurnBetweenWholeMessages) {
  add(Bytes(Outbox::kPieceBytes + 1, '*'));
  EXPECT_TRUE(write());
  add("*later");
  EXPECT_TRUE(write());
  EXPECT_FALSE(write());
  EXPECT_EQ(std::exchange(out_, {}), ">" + Bytes(Outbox::kPieceBytes, '*'));
  EXPECT_TRUE(write());
  EXPECT_EQ(out_, ">later");
  EXPECT_EQ(total_, 0U);
}

TEST_F(OutboxTest, AMessageCountsOnceForAllReceivers) {
  Outbox other(total_);
  {
    const auto push = std::make_shared<const Push>(Bytes(10'000, '*'), total_);
    for (Outbox* one : {&outbox_, &other}) one->add_message(push);
  }
  EXPECT_LT(total_, 11'000U);
  other.clear();
  EXPECT_GT(total_, 10'000U);
  outbox_.drop_unbegun();
  EXPECT_EQ(total_, 0U);
}

}  // namespace
}  // namespace steward::gateway
