#include "server/state/snapshots.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_tree.h"

namespace steward::state {
namespace {

class SnapshotsTest : public ::testing::Test {
 protected:
  crypto::Digest keep_page(Sequence sequence, const Bytes& content, bool replaying = false) {
    snapshots_.pages().apply({{1, content}}, 0);
    const crypto::Digest digest = snapshots_.pages().root();
    snapshots_.keep(sequence, digest, replaying);
    server_.commit();
    return digest;
  }

  testing::StoredTree server_{0, testing::StoredTree::disk_with(10)};
  Snapshots& snapshots_ = server_.snapshots;
};

TEST_F(SnapshotsTest, ARestartBeginsWithTheLastCheckpoint) {
  const crypto::Digest digest = keep_page(256, "kept");
  EXPECT_TRUE(server_.box.output().sync);
  snapshots_.pages().apply({{1, "later"}}, 0);
  server_.commit();
  testing::StoredTree restarted(0, server_.store);
  ASSERT_TRUE(restarted.is_intact);
  EXPECT_EQ(restarted.snapshots.stored().sequence, 256U);
  EXPECT_EQ(restarted.snapshots.newest(), std::pair(Sequence{256}, digest));
  EXPECT_EQ(restarted.snapshots.pages().range(0, 2).at(1), "kept");
  EXPECT_EQ(restarted.root().records, 10U);
}

TEST_F(SnapshotsTest, RefusesStoredPagesThatDoNotMatchTheirDigest) {
  keep_page(256, "kept");
  server_.store.pairs.at(step::layout::page_key(1)) = "forged";
  EXPECT_FALSE(testing::StoredTree(0, server_.store).is_intact);
}

TEST_F(SnapshotsTest, OnlyReachingTheCheckpointOutsideAReplayEndsItsFetch) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(384);
  certificate.set_digest(crypto::sha256("state").str());
  snapshots_.fetch(certificate, 1);
  keep_page(256, "behind");
  EXPECT_TRUE(snapshots_.fetching());
  keep_page(384, "replayed", true);
  EXPECT_TRUE(snapshots_.fetching());
  keep_page(512, "executed");
  EXPECT_FALSE(snapshots_.fetching());
}

TEST_F(SnapshotsTest, AnInstalledSnapshotReplacesAllEarlierOnes) {
  const crypto::Digest before = keep_page(256, "old");
  PageSet fetched;
  fetched.apply({{2, "new"}}, 0);
  EXPECT_EQ(pages_root(snapshots_.replace(fetched.pages())), before);
  snapshots_.installed(512, fetched.root());
  EXPECT_EQ(snapshots_.kept(false).size(), 1U);
  server_.commit();
  testing::StoredTree restarted(0, server_.store);
  EXPECT_TRUE(restarted.is_intact);
  EXPECT_EQ(restarted.snapshots.newest(), std::pair(Sequence{512}, fetched.root()));
}

TEST_F(SnapshotsTest, AnswersOnlyTheServersThatShareItsPages) {
  wire::StateRequest request;
  request.set_sequence(testing::StoredTree::kCheckpoint);
  snapshots_.on({1, 0}, request);
  snapshots_.on_donor_timer();
  EXPECT_TRUE(server_.box.output().sends.empty());
  snapshots_.on({0, 2}, request);
  snapshots_.on_donor_timer();
  EXPECT_EQ(server_.box.output().sends.at(0).to, std::vector{server_.box.in_site(2)});
}

}  // namespace
}  // namespace steward::state
