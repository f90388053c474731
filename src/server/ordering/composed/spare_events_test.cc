#include "server/ordering/composed/spare_events.h"

#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class SpareEventsTest : public ComposedPartTest {
 protected:
  SpareEventsTest() { commit_first_batch(); }

  SpareEvents spare_{epoch_.cluster, machine_, queue_, box_};
};

TEST_F(SpareEventsTest, AVoteIsSpareOnlyOnceItsBatchIsCommitted) {
  Duration mark = 1s;
  queue_.mark_arrivals_with([&mark] { return mark; });
  enqueue(accept_of_site_1(1, 1));
  EXPECT_FALSE(queue_.has_urgent_event());
  EXPECT_FALSE(queue_.has_work());
  EXPECT_TRUE(queue_.waiting(0).at(0).is_spare);

  mark = 2s;
  enqueue(accept_of_site_1(2, 2));
  EXPECT_TRUE(queue_.has_urgent_event());
  EXPECT_TRUE(queue_.has_work());
  EXPECT_FALSE(queue_.waiting(0).at(0).is_spare);
  EXPECT_EQ(queue_.waiting(0).at(0).since, 2s);
}

TEST_F(SpareEventsTest, SpareVotesDoNotFillTheWindowOfTheirSender) {
  const std::uint64_t most = epoch_.cluster.ordering.link_window / 4;
  for (std::uint64_t number = 1; number <= most; ++number) enqueue(accept_of_site_1(number, 1));
  EXPECT_FALSE(queue_.has_urgent_event());
  enqueue(accept_of_site_1(most + 1, 1));
  EXPECT_TRUE(queue_.has_urgent_event());
}

TEST_F(SpareEventsTest, AnAcknowledgementIsUrgentIfItsLinkHoldsManyBytes) {
  const step::TimerName retransmit{step::TimerClass::kRetransmit, 1};
  EXPECT_EQ(spare_.extension_of(retransmit), 0ms);
  enqueue(acknowledgement_of_site_1(1));
  EXPECT_FALSE(queue_.has_urgent_event());
  EXPECT_EQ(spare_.extension_of(retransmit), spare_event_wait(epoch_.cluster.timeouts));
  EXPECT_GT(spare_.extension_of({step::TimerClass::kLogicalMachine, site::kLinkTimer | 1}), 0ms);
  execute({site::testing::event_of_update(update(2, Bytes(40'000, 'x')).encoded)});
  EXPECT_TRUE(queue_.has_urgent_event());
  EXPECT_EQ(spare_.extension_of(retransmit), 0ms);
}

TEST_F(SpareEventsTest, TheMachineAcknowledgesABatchOfSpareVotesAtOnce) {
  EXPECT_TRUE(execute({site::testing::event(accept_of_site_1(1, 1))}).signing);
  EXPECT_FALSE(execute({site::testing::event(acknowledgement_of_site_1(1))}).signing);
}

TEST_F(SpareEventsTest, TheQuestionOfARestartedSiteIsUrgent) {
  wire::AckVector ack;
  ack.set_number(1);
  ack.add_links()->mutable_memory()->set_asks(1);
  wire::SiteData data = acknowledgement_of_site_1(0);
  data.mutable_leaves(0)->set_body(ack.SerializeAsString());
  enqueue(data);
  EXPECT_TRUE(queue_.has_urgent_event());
}

// Followers time the version that they have, and this server times the one that it could show.
TEST_F(SpareEventsTest, AnUrgentVersionOfASpareVoteEndsTheLeadersWait) {
  enqueue(accept_of_site_1(1, 1));
  EXPECT_FALSE(queue_.add_site_data(std::make_shared<wire::SiteData>(accept_of_site_1(1, 1))));
  EXPECT_FALSE(queue_.has_urgent_event());
  EXPECT_FALSE(queue_.add_site_data(std::make_shared<wire::SiteData>(accept_of_site_1(1, 2))));
  EXPECT_TRUE(queue_.has_urgent_event());
  EXPECT_TRUE(queue_.waiting(0).at(0).is_spare);
  EXPECT_EQ(queue_.take().size(), 1U);
  EXPECT_FALSE(queue_.has_urgent_event());
}

TEST_F(SpareEventsTest, NothingIsSpareInVersion8) {
  state_.application.set_rules(8);
  enqueue(accept_of_site_1(1, 1));
  EXPECT_TRUE(queue_.has_urgent_event());
  EXPECT_FALSE(execute({site::testing::event(accept_of_site_1(1, 1))}).signing);
}

TEST_F(SpareEventsTest, LaterEventsDoNotProlongTheWait) {
  box_.output().timers.clear();
  EXPECT_TRUE(spare_.postpones());
  EXPECT_TRUE(spare_.postpones());
  EXPECT_EQ(box_.output().timers.size(), 1U);
  spare_.on_timer();
  EXPECT_FALSE(spare_.postpones());
  spare_.on_batch();
  EXPECT_TRUE(spare_.postpones());
}

}  // namespace
}  // namespace steward::ordering
