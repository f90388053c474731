#include "server/trusted/executor_reports.h"

#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class ExecutorReportsTest : public NodePartTest {
 protected:
  void offer(ServerIndex from, BytesView sessions, std::uint64_t bytes, bool moved_on = false) {
    wire::ExecutorReport report;
    wire::SessionsOffer& offer = *report.mutable_sessions();
    offer.set_sequence(16);
    if (!sessions.empty()) offer.set_digest(digest_of(sessions));
    offer.set_bytes(bytes);
    offer.set_moved_on(moved_on);
    reports_.on_report(from, report);
  }

  ExecutorReports reports_{epoch_.site()};
};

TEST_F(ExecutorReportsTest, OneExecutorConfirmsNothingHoweverOftenItSpeaks) {
  wire::ExecutorReport twice = report_at(8);
  *twice.add_checkpoints() = report_at(8).checkpoints(0);
  reports_.on_report(3, twice);
  reports_.on_report(3, twice);
  EXPECT_TRUE(reports_.checkpoints().empty());
  EXPECT_EQ(reports_.executed(), std::nullopt);
}

TEST_F(ExecutorReportsTest, EqualDigestsConfirmACheckpointAndExposeTheDissenter) {
  reports_.on_report(3, report_at(8, "wrong"));
  reports_.on_report(4, report_at(8));
  EXPECT_TRUE(reports_.checkpoints().empty());
  reports_.on_report(5, report_at(8));
  EXPECT_EQ(reports_.checkpoints(), (std::map<Sequence, Bytes>{{8, digest_of("state")}}));
  EXPECT_EQ(reports_.dissenters(), std::set<ServerIndex>{3});
}

TEST_F(ExecutorReportsTest, KeepsOnlyTheNewestCheckpoints) {
  for (Sequence checkpoint = 8; checkpoint <= 80; checkpoint += 8) {
    for (const ServerIndex from : {3U, 4U}) reports_.on_report(from, report_at(checkpoint));
  }
  EXPECT_EQ(reports_.checkpoints().begin()->first, 56U);
  EXPECT_EQ(reports_.checkpoints().rbegin()->first, 80U);
}

TEST_F(ExecutorReportsTest, ThePositionIsOneThatACorrectExecutorHasReached) {
  reports_.on_report(3, report_at(8000));
  reports_.on_report(4, report_at(8));
  EXPECT_EQ(reports_.executed(), 8U);
  reports_.on_report(5, report_at(16));
  EXPECT_EQ(reports_.executed(), 16U);
}

TEST_F(ExecutorReportsTest, EachExecutorIsFedByTheNodeThatItHasChosen) {
  for (ServerIndex node = 0; node < 3; ++node) EXPECT_EQ(reports_.fed_by(node).size(), 1U);
  wire::ExecutorReport report;
  report.set_source(2);
  for (const ServerIndex from : {3U, 4U, 5U}) reports_.on_report(from, report);
  EXPECT_TRUE(reports_.fed_by(0).empty());
  EXPECT_EQ(reports_.fed_by(2), (std::vector<ServerIndex>{3, 4, 5}));
}

TEST_F(ExecutorReportsTest, AWishForACheckpointNeedsEnoughExecutorsAndEndsWithThatCheckpoint) {
  wire::ExecutorReport report = report_at(8);
  report.set_wants_checkpoint(true);
  reports_.on_report(3, report);
  EXPECT_FALSE(reports_.want_checkpoint(8));
  reports_.on_report(4, report);
  EXPECT_TRUE(reports_.want_checkpoint(8));
  EXPECT_FALSE(reports_.want_checkpoint(16));
}

TEST_F(ExecutorReportsTest, OffersMustAgreeInDigestAndSizeAndOutlastOtherReports) {
  offer(3, "sessions", 1'000'000);
  offer(4, "sessions", 100);
  offer(5, "other sessions", 100);
  EXPECT_FALSE(reports_.sessions_at(16));
  reports_.on_report(4, report_at(8));
  offer(5, "sessions", 100);
  const auto agreed = reports_.sessions_at(16);
  ASSERT_TRUE(agreed);
  EXPECT_EQ(agreed->offer.bytes(), 100U);
  EXPECT_EQ(agreed->sources, (std::vector<ServerIndex>{4, 5}));
  EXPECT_FALSE(reports_.sessions_at(8));
}

TEST_F(ExecutorReportsTest, OneExecutorCannotSayThatAStateIsGone) {
  offer(3, "", 0, true);
  offer(4, "", 0);
  EXPECT_FALSE(reports_.have_moved_on_from(16));
  EXPECT_FALSE(reports_.sessions_at(16));
  offer(4, "", 0, true);
  EXPECT_TRUE(reports_.have_moved_on_from(16));
  EXPECT_FALSE(reports_.have_moved_on_from(24));
}

}  // namespace
}  // namespace steward::trusted
