#include "server/trusted/feed.h"

#include "protocol/site/site_vote.h"
#include "server/trusted/order_table.h"
#include "server/trusted/testing/node_part_test.h"
#include "wire/receipt.h"

namespace steward::trusted {
namespace {

// In a cluster of one site, the machine commits each update at once.
class FeedTest : public NodePartTest {
 protected:
  FeedTest() : NodePartTest(trusted_sites(1)) {}

  void execute(const Bytes& event) {
    site::LmOutputs outputs;
    machine_.execute(machine_.executed() + 1, *wire::make_batch({event}), outputs);
  }
  void order_up_to(Sequence last) {
    for (Sequence n = table_.executed() + 1; n <= last; ++n) {
      execute(site::testing::event_of_update(update(1, n)));
    }
    ASSERT_EQ(table_.executed(), last);
  }
  void confirm(Sequence checkpoint) {
    wire::TimerExpired vote;
    vote.set_digest(digest_of("state"));
    wire::SignedHeader proof;
    proof.set_body(vote.SerializeAsString());
    wire::LmEvent event;
    event.mutable_timeout()->set_timer(site::timer_of(site::SiteVote::kDigest));
    event.mutable_timeout()->set_generation(checkpoint);
    event.mutable_timeout()->add_proofs(proof.SerializeAsString());
    execute(event.SerializeAsString());
  }
  std::vector<step::Outgoing> delivered() {
    feed_.finish_step({});
    feed_.check_invariants();
    return take_sent(wire::KIND_DELIVERY);
  }
  std::vector<step::Outgoing> ask(Sequence first, Sequence last) {
    wire::BatchRequest request;
    request.set_first(first);
    request.set_last(last);
    feed_.on_request(5, request);
    return take_sent(wire::KIND_DELIVERY);
  }
  std::optional<wire::NodePosition> announced(const Feed::Needs& needs = {}) {
    feed_.finish_step(needs);
    const auto sent = take_sent(wire::KIND_TRUSTED_SITE);
    if (sent.empty()) return std::nullopt;
    EXPECT_EQ(sent.at(0).to.size(), 3U);
    return body_of<wire::TrustedSiteMessage>(sent[0]).position();
  }

  OrderTable table_{*keys_.directory, {}, box_};
  site::LogicalMachine machine_{epoch_.cluster, epoch_.domain, 0, epoch_.site_key(), table_};
  ExecutorReports reports_{epoch_.site()};
  wire::ChangePage change_;
  Feed feed_{epoch_, machine_, change_, reports_, box_};
};

TEST_F(FeedTest, AReceiptAfterTheEndOfTheEpochProvesOnlyTheFinalBatch) {
  order_up_to(3);
  change_.set_ended_at(2);
  ASSERT_EQ(delivered().size(), 3U);
  const auto receipt = body_of<wire::Delivery>(ask(3, 3).at(0));
  EXPECT_EQ(wire::ordered_up_to(receipt), 3U);
  EXPECT_EQ(wire::executed_up_to(receipt), 2U);
}

TEST_F(FeedTest, DeliversEachBatchOnceToTheExecutorsThatHaveChosenThisNode) {
  reports_.on_report(4, {});
  order_up_to(2);
  const auto sent = delivered();
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[1].to, (std::vector<ServerId>{{0, 3}, {0, 4}}));
  EXPECT_TRUE(sent[1].sign);
  EXPECT_EQ(sent[1].attachment->items, std::vector{update(1, 2)});
  EXPECT_EQ(body_of<wire::Delivery>(sent[1]).sequence(), 2U);
  EXPECT_EQ(body_of<wire::Delivery>(sent[1]).digest(), sent[1].attachment->digest.str());
  EXPECT_TRUE(delivered().empty());
}

TEST_F(FeedTest, TheBatchOfACheckpointWaitsUntilTheOneBeforeIsConfirmed) {
  order_up_to(2 * kInterval);
  EXPECT_EQ(delivered().size(), 2 * kInterval - 1);
  EXPECT_TRUE(ask(2 * kInterval, 2 * kInterval).empty());
  confirm(kInterval);
  const auto sent = delivered();
  ASSERT_EQ(sent.size(), 1U);
  const wire::StateAt confirmed = body_of<wire::Delivery>(sent[0]).confirmed();
  EXPECT_EQ(confirmed.sequence(), kInterval);
  EXPECT_EQ(confirmed.digest(), digest_of("state"));
}

TEST_F(FeedTest, OnlyACheckpointThatIsOrderedAndNewCanBeConfirmed) {
  order_up_to(kInterval + 1);
  EXPECT_FALSE(machine_.armed(site::timer_of(site::SiteVote::kDigest), kInterval + 1));
  EXPECT_FALSE(machine_.armed(site::timer_of(site::SiteVote::kDigest), 2 * kInterval));
  EXPECT_TRUE(machine_.armed(site::timer_of(site::SiteVote::kDigest), kInterval));
  confirm(kInterval);
  EXPECT_FALSE(machine_.armed(site::timer_of(site::SiteVote::kDigest), kInterval));
}

TEST_F(FeedTest, AfterARestartItSendsOldBatchesOnlyOnRequest) {
  order_up_to(3);
  feed_.start();
  EXPECT_TRUE(delivered().empty());
  const auto sent = ask(2, 100);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0].to, (std::vector<ServerId>{{0, 5}}));
}

TEST_F(FeedTest, NamesTheConfirmedCheckpointInPlaceOfBatchesThatAreGone) {
  for (Sequence checkpoint = kInterval; checkpoint <= 80; checkpoint += kInterval) {
    order_up_to(checkpoint);
    confirm(checkpoint);
  }
  for (const auto& sent : {delivered(), ask(1, 80)}) {
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].attachment, nullptr);
    EXPECT_EQ(body_of<wire::Delivery>(sent[0]).confirmed().sequence(), 80U);
  }
}

TEST_F(FeedTest, AnnouncesNewsAtOnceWhenIdleAndOtherwiseAtItsInterval) {
  const TimeoutConfig& timeouts = epoch_.cluster.timeouts;
  EXPECT_TRUE(announced());
  EXPECT_EQ(take_timer(step::TimerClass::kPosition), timeouts.idle_status_interval);
  EXPECT_FALSE(announced());
  order_up_to(1);
  EXPECT_EQ(announced().value().delivered(), 1U);
  EXPECT_EQ(take_timer(step::TimerClass::kPosition), timeouts.status_interval);
  order_up_to(2);
  EXPECT_FALSE(announced());
  feed_.on_position_timer();
  EXPECT_EQ(announced().value().delivered(), 2U);

  wire::StableCheckpoint wanted;
  wanted.set_sequence(64);
  EXPECT_EQ(announced({wire::READS_UNKNOWN, &wanted}).value().wanted().sequence(), 64U);
}

}  // namespace
}  // namespace steward::trusted
