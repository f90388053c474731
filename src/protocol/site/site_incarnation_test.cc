#include "protocol/site/site_incarnation.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "protocol/site/testing/machine_parts.h"

namespace steward::site {
namespace {

class SiteIncarnationTest : public testing::MachinePartsTest {
 protected:
  void SetUp() override { incarnation_.on_start_vote({}, out_); }

  // The site answers the handshake, and says that it has taken so many of this site's messages.
  void answer(SiteId site, std::uint64_t taken) {
    wire::LinkMemory question;
    memory_.describe(site, question);
    wire::LinkAck ack;
    ack.set_cumulative(taken);
    ack.mutable_memory()->set_answers(question.asks());
    incarnation_.on_acknowledgement(site, ack, out_);
    incarnation_.finish_batch(out_);
  }
};

TEST_F(SiteIncarnationTest, AStartAsksTheOthersAndHoldsTheSiteUntilTheyAnswer) {
  const auto outputs = flush();
  ASSERT_EQ(outputs.size(), 1U);
  EXPECT_EQ(outputs[0].message.type, wire::LEAF_ACK);
  answer(1, 0);
  EXPECT_TRUE(wide_.is_held());
  answer(2, 0);
  EXPECT_TRUE(wide_.may_propose());
  EXPECT_FALSE(timers_.is_armed(kSilentSitesTimer));
}

TEST_F(SiteIncarnationTest, ASilentSiteIsAwaitedOnlyUntilTheTimerExpires) {
  answer(1, 0);
  ASSERT_TRUE(timers_.is_armed(kSilentSitesTimer));
  incarnation_.on_timer(kSilentSitesTimer, out_);
  EXPECT_TRUE(links_.listens_to(1));
  EXPECT_FALSE(links_.listens_to(2));
}

TEST_F(SiteIncarnationTest, AnAnswerWithHigherNumbersBeginsARecovery) {
  answer(1, 5);
  EXPECT_EQ(rejections_.value(counters::kSiteStateLost), 1U);
  EXPECT_FALSE(wide_.may_propose());
  EXPECT_TRUE(timers_.is_armed(kRemindTimer));
  flush();
  EXPECT_TRUE(links_.all().at(1).silent());
}

}  // namespace
}  // namespace steward::site
