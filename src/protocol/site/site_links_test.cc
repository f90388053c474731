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

TEST_F(SiteLinksTest, TheRaiseShortensATimerThatIsRunning) {
  links_.set_rules(Rules(8));
  links_.send(1, wire::LEAF_UPDATE, "first");
  links_.send(1, wire::LEAF_UPDATE, "second");
  flush();
  wire::LmTimeout timeout;
  timeout.set_timer(kLinkTimer | 1);
  for (int i = 0; i < 100; ++i) links_.on_link_timeout(timeout, out_);
  links_.acknowledge(1, 1, out_);  // This ends the link's failures, but not its timer.
  EXPECT_EQ(timers_.all().at(0).after, 32 * config_.timeouts.link);
  links_.follow_raise(Rules::newest(), out_);
  flush();
  EXPECT_EQ(timers_.all().at(0).after, config_.timeouts.link);
}

TEST_F(SiteLinksTest, BatchesAfterTheRaiseLetALongTimerRun) {
  links_.set_rules(Rules::newest());
  links_.send(1, wire::LEAF_UPDATE, Bytes(2 << 20, 'x'));
  flush();
  wire::LmTimeout timeout;
  timeout.set_timer(kLinkTimer | 1);
  for (int i = 0; i < 100; ++i) links_.on_link_timeout(timeout, out_);
  ASSERT_GT(timers_.all().at(0).after, config_.timeouts.link);
  links_.follow_raise(Rules::newest(), out_);
  EXPECT_TRUE(timers_.is_armed(kLinkTimer | 1));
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

class ManySitesTest : public testing::MachinePartsTest {
 protected:
  ManySitesTest() { many_.set_rules(Rules::newest()); }

  // The site takes a message, and answers with a vote for all sites.
  bool vote_acknowledges(std::size_t bytes = 0, wire::LeafType type = wire::LEAF_MESSAGE) {
    wire::Leaf leaf = leaf_for_us(many_.all().at(1).next_in(), type);
    leaf.set_attachment(Bytes(bytes, 'x'));
    many_.take_message(1, leaf, out_);
    for (const auto& [site, link] : many_.all()) many_.send(site, wire::LEAF_MESSAGE, "vote");
    const std::vector<SiteLinks::Output> outputs = many_.take_outputs();
    for (const SiteLinks::Output& output : outputs) many_.push(output, out_);
    return outputs.back().message.type == wire::LEAF_ACK;
  }

  ClusterConfig seven_ = testing::cluster(7, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
  SiteLinks many_{seven_, 0, memory_, timers_, rejections_};
};

TEST_F(ManySitesTest, FewVotesCarryAnAcknowledgement) {
  for (int vote = 1; vote <= 65; ++vote) EXPECT_EQ(vote_acknowledges(), vote % 32 == 0) << vote;
  EXPECT_TRUE(timers_.is_armed(kAckTimer));
  many_.on_ack_timer();
  EXPECT_EQ(many_.take_outputs().at(0).message.type, wire::LEAF_ACK);
}

TEST_F(ManySitesTest, ALargeMessageOrASkipIsAcknowledgedAtOnce) {
  EXPECT_TRUE(vote_acknowledges(16 << 10));
  EXPECT_FALSE(vote_acknowledges(15 << 10));
  EXPECT_TRUE(vote_acknowledges(0, wire::LEAF_SKIP));
}

TEST_F(ManySitesTest, EveryVoteCarriesAnAcknowledgementInVersion8) {
  many_.set_rules(Rules(8));
  EXPECT_TRUE(vote_acknowledges());
}

}  // namespace
}  // namespace steward::site
