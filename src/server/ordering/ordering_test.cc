#include "server/ordering/ordering.h"

#include <deque>

#include "server/ordering/counters.h"
#include "server/ordering/testing/part_test.h"
#include "server/verify/verifier.h"

namespace steward::ordering {
namespace {

// A whole ordering, on a state that has no service. Its messages to itself come back at once.
class OrderingTest : public PartTest {
 protected:
  OrderingTest(ServerId self, const ClusterConfig& config) : PartTest(self, config) {
    ordering_ = std::move(*Ordering::open(epoch_, {share_of(self.server)}, {}, state_.all(), box_));
    ordering_->replay();
    ordering_->start(std::nullopt);
    finish_steps();
  }

  void finish_steps() {
    std::deque<Bytes> to_self;
    while (true) {
      ordering_->finish_step();
      ordering_->seal_output();
      ordering_->check_invariants();
      for (step::Outgoing& message : std::exchange(box_.output(), {}).sends) {
        const crypto::Signer& signer = *keys_.servers.at(epoch_.self);
        if (message.to_self) {
          to_self.push_back(step::make_frame(message, epoch_.domain, epoch_.self, signer));
        }
        sent_.push_back(std::move(message));
      }
      if (to_self.empty()) return;
      ordering_->receive(epoch_.self, **verifier_.from_self(to_self.front()));
      to_self.pop_front();
    }
  }

  const verify::Verifier verifier_{epoch_.cluster, epoch_.keys, epoch_.self};
  std::unique_ptr<Ordering> ordering_;
  std::vector<step::Outgoing> sent_;
};

class ComposedOrderingTest : public OrderingTest {
 protected:
  ComposedOrderingTest()
      : OrderingTest({0, 0},
                     site::testing::cluster(1, 1, LocalProtocol::kSingle, WideProtocol::kPaxos)) {}
};

TEST_F(ComposedOrderingTest, OrdersAnUpdateOnceWithoutAService) {
  EXPECT_TRUE(ordering_->submit(update(1)));
  finish_steps();
  EXPECT_EQ(state_.application.updates(), std::vector{update(1).encoded});
  EXPECT_FALSE(ordering_->submit(update(1)));
  finish_steps();
  EXPECT_EQ(state_.updates(), 1U);
}

class IntegratedOrderingTest : public OrderingTest {
 protected:
  IntegratedOrderingTest() : OrderingTest({0, 0}, three_sites(WideProtocol::kSteward)) {}
};

TEST_F(IntegratedOrderingTest, ANewLeaderPromisesNothingBeforeItsPeersHaveAnswered) {
  EXPECT_TRUE(ordering_->submit(update(1)));
  finish_steps();
  EXPECT_FALSE(ordering_->voting());
  ASSERT_FALSE(sent_.empty());
  for (const step::Outgoing& message : sent_) {
    EXPECT_TRUE(!message.promise || message.kind == wire::KIND_INTRODUCTION) << message.kind;
  }
}

TEST_F(IntegratedOrderingTest, CountsAMessageOfTheOtherArchitecture) {
  ordering_->receive({0, 1}, verify::ExpiredTimer{});
  EXPECT_EQ(box_.counters().value(counters::kOtherComposition), 1U);
}

}  // namespace
}  // namespace steward::ordering
