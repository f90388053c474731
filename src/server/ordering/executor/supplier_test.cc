#include "server/ordering/executor/supplier.h"

#include <gtest/gtest.h>

#include "server/ordering/executor/testing/deliveries.h"

namespace steward::delivery {
namespace {

// It holds the batches from 9 to 1000, and supplies 100,000 bytes in a tick.
class SupplierTest : public ::testing::Test, public Stock {
 public:
  Sequence last() const override { return 1000; }
  std::optional<step::Outgoing> batch_message(Sequence sequence) const override {
    if (sequence < 9) return std::nullopt;
    step::Outgoing message;
    message.body = std::to_string(sequence);
    message.attachment = testing::batch_at(sequence, padding_);
    return message;
  }
  std::optional<step::Outgoing> state_message() const override {
    step::Outgoing message;
    message.body = "state";
    return message;
  }

 protected:
  using Bodies = std::vector<Bytes>;

  static ClusterConfig config() {
    ClusterConfig config = testing::one_trusted_site();
    config.ordering.transfer_rate_bits_per_s = 8'000'000;
    return config;
  }
  Bodies sent_to(ServerIndex asker) {
    Bodies bodies;
    for (const step::Outgoing& message : std::exchange(box_.output().sends, {})) {
      EXPECT_EQ(message.to, std::vector{box_.in_site(asker)});
      bodies.push_back(message.body);
    }
    return bodies;
  }
  Bodies ask(ServerIndex from, Sequence first, Sequence last) {
    wire::BatchRequest request;
    request.set_first(first);
    request.set_last(last);
    supplier_.on_request(from, request);
    return sent_to(from);
  }
  Bodies tick(ServerIndex asker) {
    box_.output().timers.clear();
    supplier_.on_timer();
    return sent_to(asker);
  }

  std::size_t padding_ = 0;
  step::Outbox box_{{0, 0}, 3};
  Supplier supplier_{config(), *this, box_};
};

TEST_F(SupplierTest, SendsTheRangeAsFarAsItHasIt) {
  EXPECT_EQ(ask(3, 9, 11), (Bodies{"9", "10", "11"}));
  EXPECT_EQ(ask(3, 1000, ~Sequence{0}), Bodies{"1000"});
  EXPECT_EQ(ask(3, 12, 11), Bodies{});
  EXPECT_EQ(tick(3), Bodies{});
  EXPECT_TRUE(box_.output().timers.empty());
}

TEST_F(SupplierTest, OffersTheStateInPlaceOfABatchThatIsGone) {
  EXPECT_EQ(ask(3, 8, 11), Bodies{"state"});
  EXPECT_EQ(ask(3, 0, 0), Bodies{"state"});
}

TEST_F(SupplierTest, EachAskerHasItsOwnRateWhichNewRequestsDoNotRaise) {
  padding_ = 250'000;
  EXPECT_EQ(ask(3, 9, 1000), Bodies{"9"});
  EXPECT_EQ(ask(3, 20, 1000), Bodies{});
  EXPECT_EQ(ask(4, 9, 9), Bodies{"9"});
  EXPECT_EQ(tick(3), Bodies{});
  EXPECT_EQ(box_.output().timers.size(), 1U);
  EXPECT_EQ(tick(3), Bodies{"20"});
}

TEST_F(SupplierTest, SmallMessagesAreLimitedByTheirNumber) {
  std::int64_t messages = 0;
  for (int i = 0; i < 1000; ++i) messages += std::ssize(ask(3, 0, 0));
  EXPECT_GE(messages, Supplier::kMessagesInTick);
  EXPECT_LE(messages, Supplier::kMessagesInTick + 1);
}

}  // namespace
}  // namespace steward::delivery
