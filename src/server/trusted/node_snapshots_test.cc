#include "server/trusted/node_snapshots.h"

#include "server/state/page_keys.h"
#include "server/step/unusable_snapshot.h"
#include "server/trusted/testing/node_part_test.h"
#include "storage/testing/memory_store.h"

namespace steward::trusted {
namespace {

class NodeSnapshotsTest : public NodePartTest {
 protected:
  step::layout::Stored write_and_read() {
    EXPECT_TRUE(store_.write(std::exchange(box_.output().write, {}), true).ok());
    return *step::layout::load(store_);
  }
  wire::PagesAnswer ask(Sequence sequence, PageKey first = 0, ServerIndex from = 1) {
    wire::PagesRequest request;
    request.set_sequence(sequence);
    request.set_first(first);
    snapshots_.on_request(from, request);
    return take_sent_to(from).pages_answer();
  }

  storage::testing::MemoryStore store_;
  OrderTable table_{*keys_.directory, {}, box_};
  NodeSnapshots snapshots_{table_, box_};
  OrderTable other_table_{*keys_.directory, {}, box_};
  NodeSnapshots other_{other_table_, box_};
};

TEST_F(NodeSnapshotsTest, ARestartFindsTheNewestSnapshot) {
  snapshots_.take(4, {{1, "one"}, {2, "two"}}, false);
  table_.execute(1, wire::make_batch({update(1)}));
  const crypto::Digest digest = snapshots_.take(8, {{1, std::nullopt}}, false);
  EXPECT_TRUE(box_.output().sync);
  ASSERT_TRUE(other_.open(write_and_read()));
  EXPECT_EQ(other_.newest(), std::pair(Sequence{8}, digest));
  EXPECT_EQ(other_.ordering_pages(), (step::OrderingPages{{2, "two"}}));
  EXPECT_EQ(other_.stored().executed, 1U);
  EXPECT_TRUE(other_table_.settled(key(1)));
}

TEST_F(NodeSnapshotsTest, TheBacklogIsInTheSnapshotAndOutlastsAStateOfOtherSites) {
  const crypto::Digest without = snapshots_.take(4, {}, false);
  const delivery::PageImage sessions = table_.pages();
  table_.backlog()->put("name", "value");
  EXPECT_NE(snapshots_.take(8, {}, false), without);
  ASSERT_TRUE(other_.open(write_and_read()));
  EXPECT_EQ(other_table_.checkpoint(), sessions.digest());
  other_table_.backlog()->clear();
  EXPECT_EQ(other_.take(12, {}, false), without);

  other_table_.execute(1, wire::make_batch({update(1)}));
  table_.hold(1, other_table_.pages());
  table_.install(1);
  EXPECT_EQ(table_.backlog()->get("name"), "value");
}

TEST_F(NodeSnapshotsTest, DamagedPagesAreRefused) {
  snapshots_.take(4, {{1, "one"}}, false);
  step::layout::Stored stored = write_and_read();
  stored.pages[1] = "damaged";
  EXPECT_FALSE(other_.open(stored));
}

TEST_F(NodeSnapshotsTest, AStateThatCannotBeLoadedAbandonsTheStep) {
  delivery::PageImage pages = table_.pages();
  pages.put(state::kExecutionPage, "damaged");
  EXPECT_THROW(other_.install(8, pages), step::UnusableSnapshot);
  table_.hold(8, pages);
  EXPECT_THROW(table_.install(8), step::UnusableSnapshot);
}

TEST_F(NodeSnapshotsTest, AnInstalledSnapshotReplacesAllThatWasStored) {
  table_.execute(1, wire::make_batch({update(1)}));
  const crypto::Digest digest = snapshots_.take(8, {{1, "one"}}, false);
  delivery::PageImage pages;
  const wire::PagesAnswer answer = ask(8);
  for (const wire::KeyedPage& page : answer.pages()) pages.put(page.key(), page.content());
  box_.output().write = {};

  other_table_.execute(1, wire::make_batch({update(2)}));
  other_.take(4, {{7, "old"}}, false);
  other_.install(8, pages);
  EXPECT_EQ(other_.newest(), std::pair(Sequence{8}, digest));
  EXPECT_FALSE(other_table_.settled(key(2)));
  EXPECT_EQ(write_and_read().pages, pages.contents(0, 0));
}

TEST_F(NodeSnapshotsTest, AnOldSnapshotStaysOnlyForThePeerThatIsFetchingIt) {
  snapshots_.take(4, {{1, Bytes(300 << 10, 'x')}}, false);
  EXPECT_TRUE(ask(4).more());
  for (const Sequence sequence : {8U, 12U, 16U}) snapshots_.take(sequence, {}, false);
  EXPECT_EQ(ask(4, 0, 2).pages_size(), 0);
  const wire::PagesAnswer rest = ask(4, 2);
  EXPECT_GT(rest.pages_size(), 0);
  EXPECT_FALSE(rest.more());
  EXPECT_EQ(ask(4).pages_size(), 0);
  EXPECT_GT(ask(8).pages_size(), 0);
}

TEST_F(NodeSnapshotsTest, ACheckpointIsRequestedOnceUntilARepeatIsAllowed) {
  EXPECT_TRUE(snapshots_.should_request(5));
  EXPECT_FALSE(snapshots_.should_request(5));
  snapshots_.allow_repeat();
  EXPECT_TRUE(snapshots_.should_request(5));
}

}  // namespace
}  // namespace steward::trusted
