#include "server/trusted/node_transfers.h"

#include "server/trusted/testing/node_part_test.h"
#include "storage/testing/memory_store.h"

namespace steward::trusted {
namespace {

class NodeTransfersTest : public NodePartTest {
 protected:
  // The sources have executed eight updates.
  NodeTransfersTest() {
    OrderTable source(*keys_.directory, {}, box_);
    for (Sequence n = 1; n <= 8; ++n) source.execute(n, wire::make_batch({update(n)}));
    pages_ = source.pages();
  }

  wire::StableCheckpoint certificate(Sequence sequence) const {
    wire::StableCheckpoint out;
    out.set_sequence(sequence);
    out.set_digest(pages_.digest().str());
    return out;
  }
  step::Fetched serve(ServerIndex source, const delivery::PageImage& pages) {
    return transfers_.on_answer(source, pages.answer(take_sent_to(source).pages_request()));
  }
  step::Fetched offer(ServerIndex from, bool has_sessions = true) {
    wire::ExecutorReport report;
    report.mutable_sessions()->set_sequence(8);
    report.mutable_sessions()->set_moved_on(!has_sessions);
    if (has_sessions) report.mutable_sessions()->set_digest(pages_.digest().str());
    report.mutable_sessions()->set_bytes(pages_.bytes());
    reports_.on_report(from, report);
    return transfers_.on_offer();
  }
  void TearDown() override { transfers_.check_invariants(); }

  delivery::PageImage pages_;
  OrderTable table_{*keys_.directory, {}, box_};
  NodeSnapshots snapshots_{table_, box_};
  ExecutorReports reports_{epoch_.site()};
  state::ForkWatch forks_{epoch_.cluster, box_};
  Relay relay_{epoch_.cluster, box_};
  NodeTransfers transfers_{epoch_, table_, snapshots_, reports_, forks_, relay_, box_};
};

TEST_F(NodeTransfersTest, FetchesASnapshotFromAnotherNodeAndNamesTheNextOne) {
  transfers_.fetch(certificate(128), 2);
  transfers_.fetch(certificate(256), 1);
  const step::Fetched fetched = serve(2, pages_);
  EXPECT_FALSE(fetched.wide);
  EXPECT_EQ(fetched.certificate.value().sequence(), 128U);
  EXPECT_EQ(fetched.next.value().sequence(), 256U);
  (void)transfers_.install({});
  EXPECT_EQ(snapshots_.stored().sequence, 128U);
  EXPECT_TRUE(table_.settled(key(8)));
}

TEST_F(NodeTransfersTest, AnExecutorCannotAnswerForANode) {
  transfers_.fetch(certificate(128), 1);
  const wire::PagesAnswer answer = pages_.answer(take_sent_to(1).pages_request());
  EXPECT_FALSE(transfers_.on_answer(3, answer).certificate);
  EXPECT_TRUE(transfers_.is_fetching());
}

TEST_F(NodeTransfersTest, TurnsToANewerSnapshotOrSaysThatItIsGone) {
  transfers_.fetch(certificate(128), 1);
  transfers_.fetch(certificate(256), 1);
  for (const ServerIndex source : {1U, 2U, 1U}) EXPECT_EQ(serve(source, {}).gone, 0U);
  EXPECT_EQ(serve(2, {}).gone, 256U);
  EXPECT_FALSE(transfers_.is_fetching());
}

TEST_F(NodeTransfersTest, GivesUpASnapshotThatTheNodeHasReached) {
  transfers_.fetch(certificate(128), 1);
  transfers_.finish_step();
  EXPECT_TRUE(transfers_.is_fetching());
  snapshots_.take(128, {}, false);
  transfers_.finish_step();
  EXPECT_FALSE(transfers_.is_fetching());
}

TEST_F(NodeTransfersTest, SessionsNeedEnoughOffersAndSurviveARestart) {
  transfers_.fetch_wide(certificate(8), {1, 3});
  (void)offer(3);
  EXPECT_TRUE(box_.output().sends.empty());
  (void)offer(5);
  EXPECT_FALSE(serve(3, delivery::PageImage(std::map<PageKey, Bytes>{{1, "wrong"}})).certificate);
  const step::Fetched fetched = serve(5, pages_);
  EXPECT_TRUE(fetched.wide && fetched.certificate);
  EXPECT_TRUE(transfers_.holds_wide(8));
  EXPECT_FALSE(transfers_.wanted());

  storage::testing::MemoryStore store;
  const auto restart = [&] {
    EXPECT_TRUE(store.write(std::exchange(box_.output().write, {}), true).ok());
    table_.forget_held();
    transfers_.open(*step::layout::load(store));
  };
  restart();
  EXPECT_TRUE(transfers_.holds_wide(8));
  transfers_.drop_wide();
  restart();
  EXPECT_FALSE(transfers_.holds_wide(8));
}

TEST_F(NodeTransfersTest, AStateIsGoneWhenEnoughExecutorsHaveMovedOn) {
  transfers_.fetch_wide(certificate(8), {1, 3});
  EXPECT_EQ(offer(3, false).gone, 0U);
  EXPECT_EQ(offer(4, false).gone, 8U);
}

TEST_F(NodeTransfersTest, SessionsThatAreNoLongerWantedAreIgnored) {
  transfers_.fetch_wide(certificate(8), {1, 3});
  for (const ServerIndex from : {3U, 4U}) (void)offer(from);
  transfers_.stop_wide();
  EXPECT_FALSE(serve(3, pages_).certificate);
  EXPECT_EQ(transfers_.on_timer(true).gone, 0U);
  EXPECT_FALSE(transfers_.holds_wide(8));
}

}  // namespace
}  // namespace steward::trusted
