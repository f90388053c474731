#include "server/ordering/executor/executor_ordering.h"

#include <gtest/gtest.h>

#include "server/ordering/executor/testing/deliveries.h"
#include "server/ordering/testing/part_test.h"

namespace steward::delivery {
namespace {

class ExecutorState : public ordering::FakeState, public step::SessionExport {
 public:
  void fetch_wide(const wire::StableCheckpoint& certificate, ServerId /*first_source*/) override {
    fetches.push_back(certificate.sequence());
  }
  void stop_wide() override { fetches.clear(); }
  step::OrderingPages sessions_at(Sequence checkpoint) const override {
    return checkpoint == held ? step::OrderingPages{{1, "sessions"}} : step::OrderingPages();
  }
};

// Executor 0.3, whose first source is trusted node 0.
class ExecutorOrderingTest : public ::testing::Test {
 protected:
  using Message = wire::TrustedSiteMessage;

  ExecutorOrderingTest() { ordering_.start(std::nullopt); }

  void receive(ServerIndex from, const verify::Inbound& message) {
    box_.output().sends.clear();
    ordering_.receive({0, from}, message);
    finish();
  }
  void deliver(Sequence first, Sequence last, Sequence confirmed = 0) {
    for (; first <= last; ++first) receive(0, testing::delivered(first, confirmed));
  }
  void announce(ServerIndex node, Sequence delivered, Sequence wanted = 0) {
    Message message;
    message.mutable_position()->set_delivered(delivered);
    message.mutable_position()->set_reads(wire::READS_ALLOWED);
    if (wanted > 0) *message.mutable_position()->mutable_wanted() = testing::state_at(wanted);
    receive(node, message);
  }
  void tick() {
    box_.output().sends.clear();
    ordering_.on_timer({step::TimerClass::kPosition});
    finish();
  }
  void end_fetch(Sequence checkpoint) {
    ordering::FakeState other;
    for (Sequence next = 1; next <= checkpoint; ++next) {
      other.application.execute(next, testing::batch_at(next));
    }
    state_.application.hold(other.application);
    state_.held = checkpoint;
    wire::StableCheckpoint certificate;
    certificate.set_sequence(checkpoint);
    certificate.set_digest(testing::state_at(checkpoint).digest());
    ordering_.on_fetched({true, 0, certificate});
    finish();
  }
  void finish() {
    ordering_.finish_step();
    ordering_.check_invariants();
  }
  const step::Outgoing& first_sent() { return box_.output().sends.at(0); }
  Message first_body() { return testing::parsed<Message>(first_sent().body); }
  std::optional<Duration> last_timer() { return box_.output().timers.back().after; }

  const ordering::EpochConfig epoch_{testing::one_trusted_site(), {0, 3}, nullptr, {}, 1};
  step::Outbox box_{epoch_.self, 3};
  ExecutorState state_;
  ExecutorOrdering ordering_{epoch_, state_.all(), state_, box_};
};

TEST_F(ExecutorOrderingTest, ReportsACheckpointToTheNodesOnceItIsDurable) {
  deliver(1, 8);
  EXPECT_EQ(state_.checkpoints, std::vector<Sequence>{8});
  EXPECT_EQ(first_sent().to, box_.others());
  EXPECT_TRUE(first_sent().promise);
  const wire::ExecutorReport report = first_body().report();
  EXPECT_EQ(report.executed(), 8U);
  ASSERT_EQ(report.checkpoints_size(), 1);
  EXPECT_EQ(report.checkpoints(0).digest(), state_.application.checkpoint().str());
}

TEST_F(ExecutorOrderingTest, AsksForAGapOnlyAndExecutesWhatWaitsBehindIt) {
  deliver(3, 6);
  EXPECT_EQ(state_.executed(), 0U);
  tick();
  EXPECT_EQ(first_sent().to, std::vector{box_.in_site(0)});
  EXPECT_EQ(first_body().batch_request().first(), 1U);
  EXPECT_EQ(first_body().batch_request().last(), 3U);
  receive(4, testing::delivered(1));
  receive(4, testing::delivered(2));
  EXPECT_EQ(state_.executed(), 6U);
}

TEST_F(ExecutorOrderingTest, WakesFromIdlenessAndNamesItsNewSource) {
  EXPECT_EQ(last_timer(), epoch_.cluster.timeouts.idle_status_interval);
  announce(2, 5);
  EXPECT_EQ(last_timer(), epoch_.cluster.timeouts.status_interval);
  tick();
  EXPECT_EQ(testing::parsed<Message>(box_.output().sends.back().body).report().source(), 2U);
}

TEST_F(ExecutorOrderingTest, AnswersReadsWithACoveringReceiptOnceItHasReachedANode) {
  announce(0, 2);
  deliver(1, 1);
  EXPECT_FALSE(ordering_.may_read());
  deliver(2, 2);
  EXPECT_TRUE(ordering_.may_read());
  EXPECT_EQ(testing::said_by(ordering_.receipt()).sequence(), 2U);
}

TEST_F(ExecutorOrderingTest, InstallsTheCheckpointThatAReceiptNames) {
  deliver(17, 18, 16);
  EXPECT_TRUE(state_.fetches.empty());
  receive(4, testing::delivered(0, 16));
  EXPECT_EQ(state_.fetches, std::vector<Sequence>{16});
  end_fetch(16);
  EXPECT_EQ(state_.executed(), 18U);
  EXPECT_EQ(state_.held, 0U);
  EXPECT_TRUE(state_.fetches.empty());
}

TEST_F(ExecutorOrderingTest, BatchesMakeATransferNeedless) {
  receive(4, testing::delivered(0, 8));
  deliver(1, 8);
  EXPECT_TRUE(state_.fetches.empty());
  receive(4, testing::delivered(0, 8));
  EXPECT_TRUE(box_.output().sends.empty());
  EXPECT_EQ(state_.executed(), 8U);
}

TEST_F(ExecutorOrderingTest, OffersTheStateOfOtherSitesAndInstallsItOnlyOnceItIsConfirmed) {
  announce(1, 0, 16);
  EXPECT_EQ(first_body().report().sessions().digest(), "");
  end_fetch(16);
  announce(1, 0, 16);
  EXPECT_NE(first_body().report().sessions().digest(), "");
  EXPECT_FALSE(first_body().report().sessions().moved_on());
  EXPECT_EQ(state_.fetches.size(), 1U);
  EXPECT_EQ(state_.executed(), 0U);
  receive(0, testing::delivered(0, 16));
  EXPECT_EQ(state_.executed(), 16U);
}

TEST_F(ExecutorOrderingTest, SaysThatNoSourceHasTheWantedState) {
  announce(1, 0, 16);
  ordering_.on_fetched({true, 16});
  announce(1, 0, 16);
  EXPECT_TRUE(first_body().report().sessions().moved_on());
}

TEST_F(ExecutorOrderingTest, GivesUpAStateThatIsOlderThanOneThatNoSourceHas) {
  announce(1, 0, 32);
  ordering_.on_fetched({true, 32});
  announce(1, 0, 16);
  EXPECT_TRUE(first_body().report().sessions().moved_on());
}

TEST_F(ExecutorOrderingTest, SuppliesAnotherExecutor) {
  deliver(1, 3);
  Message request;
  request.mutable_batch_request()->set_first(2);
  request.mutable_batch_request()->set_last(9);
  receive(5, request);
  EXPECT_EQ(box_.output().sends.size(), 2U);
  EXPECT_EQ(first_sent().to, std::vector{box_.in_site(5)});
  EXPECT_EQ(first_body().shown_delivery(), testing::delivered(2).receipt);
}

TEST_F(ExecutorOrderingTest, ReplaysItsLogAndAnswersReadsWithoutAnyNode) {
  deliver(1, 3);
  ExecutorState state;
  ExecutorOrdering restarted(epoch_, state.all(), state, box_);
  ASSERT_TRUE(restarted.open(testing::RecordDisk().after_write(box_)).ok());
  restarted.replay();
  restarted.start(std::nullopt);
  EXPECT_EQ(state.application.executed(), state_.application.executed());
  EXPECT_TRUE(restarted.may_read());
}

}  // namespace
}  // namespace steward::delivery
