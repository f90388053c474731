#include "protocol/site/site_links.h"

#include <gtest/gtest.h>

#include "protocol/site/testing/machine_parts.h"

namespace steward::site {
namespace {

using SiteLinksTest = testing::MachinePartsTest;

TEST_F(SiteLinksTest, TakesMessagesOnceAndInOrderUnlessTheSenderSkips) {
  EXPECT_FALSE(links_.take_message(1, leaf_for_us(2, wire::LEAF_MESSAGE), out_));
  EXPECT_TRUE(links_.take_message(1, leaf_for_us(1, wire::LEAF_MESSAGE), out_));
  EXPECT_FALSE(links_.take_message(1, leaf_for_us(1, wire::LEAF_MESSAGE), out_));
  EXPECT_TRUE(links_.take_message(1, leaf_for_us(9, wire::LEAF_SKIP), out_));
  EXPECT_EQ(links_.all().at(1).next_in(), 10U);
  EXPECT_EQ(rejections_.value(counters::kLinkGap), 1U);
  EXPECT_EQ(rejections_.value(counters::kLinkDuplicate), 1U);
}

TEST_F(SiteLinksTest, AnAcknowledgementWaitsForAnotherOutputAndComesLast) {
  links_.take_message(1, leaf_for_us(1, wire::LEAF_MESSAGE), out_);
  EXPECT_TRUE(flush().empty());
  EXPECT_TRUE(timers_.is_armed(kAckTimer));
  links_.send(2, wire::LEAF_UPDATE, "update");
  const auto outputs = flush();
  ASSERT_EQ(outputs.size(), 2U);
  EXPECT_EQ(outputs[0].message.link_sequence, 1U);
  EXPECT_EQ(outputs[1].message.type, wire::LEAF_ACK);
  EXPECT_FALSE(timers_.is_armed(kAckTimer));
}

TEST_F(SiteLinksTest, TheTimerRunsUntilAllThatItCoversIsAcknowledged) {
  links_.send(1, wire::LEAF_UPDATE, "first");
  links_.send(1, wire::LEAF_UPDATE, "second");
  flush();
  EXPECT_EQ(links_.acknowledge(1, 1, out_), SiteLinks::Acknowledged::kMore);
  links_.restart_timer_if_covered(1, out_);
  EXPECT_TRUE(timers_.is_armed(kLinkTimer | 1, 1));
  links_.acknowledge(1, 2, out_);
  links_.restart_timer_if_covered(1, out_);
  EXPECT_FALSE(timers_.is_armed(kLinkTimer | 1));
}

TEST_F(SiteLinksTest, TheTimeoutGrowsOnlyForMessagesThatMayNeedTheTime) {
  links_.set_rules(Rules::newest());
  links_.send(1, wire::LEAF_UPDATE, "small");
  links_.send(2, wire::LEAF_UPDATE, Bytes(2 << 20, 'x'));
  flush();
  wire::LmTimeout timeout;
  for (std::uint32_t i = 0; i < 200; ++i) {
    timeout.set_timer(kLinkTimer | (1 + i % 2));
    links_.on_link_timeout(timeout, out_);
  }
  EXPECT_EQ(timers_.all().at(0).after, config_.timeouts.link);
  EXPECT_EQ(timers_.all().at(1).after, 32 * config_.timeouts.link);
}

TEST_F(SiteLinksTest, ARenumberedLinkIsSilentUntilItsSkipIsAcknowledged) {
  links_.send(1, wire::LEAF_UPDATE, "dropped");
  links_.renumber(1);
  const auto outputs = flush();
  ASSERT_EQ(outputs.size(), 1U);
  EXPECT_EQ(outputs[0].message.type, wire::LEAF_SKIP);
  links_.send(1, wire::LEAF_UPDATE, "dropped too");
  EXPECT_TRUE(flush().empty());
  EXPECT_EQ(links_.acknowledge(1, outputs[0].message.link_sequence, out_),
            SiteLinks::Acknowledged::kResumed);
}

}  // namespace
}  // namespace steward::site
