#include "server/state/checkpoint_store.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_state.h"

namespace steward::state {
namespace {

TEST(CheckpointStore, StoresTheOrderingsPagesWithTheStateInOneSyncedWrite) {
  testing::StoredState server({0, 0});
  server.execute_up_to(3);
  const crypto::Digest digest = server.checkpoints.take(128, {{1, "machine"}}, false);
  EXPECT_TRUE(server.box.output().sync);
  const step::layout::Stored stored = server.on_disk();
  EXPECT_EQ(stored.snapshot, 128U);
  EXPECT_EQ(stored.snapshot_digest, digest);
  EXPECT_EQ(stored.pages.at(1), "machine");
  EXPECT_EQ(server.checkpoints.stored().executed, 3U);
  EXPECT_TRUE(stored.digests.empty());  // A site's own pages cannot be compared with others.
}

TEST(CheckpointStore, ComparesWholeCheckpointsUnderTheStewardProtocol) {
  testing::StoredState server({0, 0}, WideProtocol::kSteward);
  server.execute_up_to(4);
  const crypto::Digest digest = server.checkpoints.take(4, {}, false);
  EXPECT_EQ(server.on_disk().digests.at(4), digest.str());
}

TEST(CheckpointStore, StoresTheLastWideCheckpoint) {
  testing::StoredState server({0, 0});
  server.execute_up_to(8);
  server.execution.checkpoint();
  server.checkpoints.keep_wide();
  server.execute_up_to(11);
  server.checkpoints.take(128, {}, false);
  server.checkpoints.store_wide(false);
  EXPECT_EQ(server.on_disk().wide.marker.sequence(), 8U);
}

TEST(CheckpointStore, InVersion0StoresTheWideCheckpointForASiteThatLags) {
  testing::StoredState server({0, 0});
  const auto keys = std::make_shared<crypto::KeyDirectory>(*server.keys.directory);
  keys->rules = 0;
  Execution execution(std::make_unique<testing::Notebook>(), server.snapshots.pages(), keys);
  CheckpointStore checkpoints(server.config, {}, execution, server.snapshots, server.forks,
                              server.box);
  for (Sequence next = 1; next <= 8; ++next) execution.execute(next, wire::make_batch({}));
  execution.checkpoint();
  checkpoints.keep_wide();
  checkpoints.take(128, {}, false);
  checkpoints.store_wide(/*another_site_lags=*/true);
  EXPECT_EQ(server.on_disk().wide.marker.sequence(), 8U);
}

TEST(CheckpointStore, GivesOlderCheckpointsAfterARestartWhileTheyAreNeeded) {
  ClusterConfig config = site::testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  config.ordering.checkpoint_interval = 4;
  testing::StoredState before({0, 0}, config);
  std::map<Sequence, crypto::Digest> digests;
  const auto take = [&](Sequence sequence, const PageChanges& changed) {
    before.execute_up_to(sequence);
    digests[sequence] = before.checkpoints.take(sequence, changed, false);
  };
  const auto expect_given = [&](std::optional<Sequence> first, const std::vector<Sequence>& all) {
    before.snapshots.store_older(first);
    step::layout::Stored stored = before.on_disk();
    testing::StoredState after({0, 0}, config);
    ASSERT_TRUE(after.snapshots.open(stored));
    EXPECT_EQ(after.snapshots.kept(false).size(), all.size());
    for (const Sequence given : all) {
      EXPECT_EQ(pages_root(after.snapshots.kept(false).at(given)), digests.at(given));
    }
  };
  take(4, {{1, "first"}, {2, "first"}});
  take(8, {{1, "second"}});
  expect_given(4, {4, 8});
  take(12, {{2, std::nullopt}, {3, "third"}});
  expect_given(4, {4, 8, 12});
  expect_given(5, {8, 12});
  take(16, {{1, "fourth"}, {3, "fourth"}});
  expect_given(8, {8, 12, 16});
  expect_given(12, {12, 16});
  expect_given(std::nullopt, {16});
}

// Nobody asks for it, and it would take the room of a checkpoint.
TEST(CheckpointStore, KeepsNoSnapshotFromBetweenTwoCheckpointsForOthersAfterARestart) {
  ClusterConfig config = site::testing::cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  config.ordering.checkpoint_interval = 4;
  testing::StoredState before({0, 0}, config);
  before.execute_up_to(6);
  before.checkpoints.store_installed(6, {{1, "machine"}});
  step::layout::Stored stored = before.on_disk();
  ASSERT_EQ(stored.snapshot, 6U);
  testing::StoredState after({0, 0}, config);
  ASSERT_TRUE(after.snapshots.open(stored));
  EXPECT_FALSE(after.snapshots.kept(false).contains(6));
}

// An executor that repairs its records before its start asks for snapshots that are not wide.
TEST(ExecutorCheckpoints, TheLastTwoAreGivenAfterARestartAsEitherKindOfSnapshot) {
  ClusterConfig config =
      site::testing::cluster(1, 3, LocalProtocol::kTrusted, WideProtocol::kPaxos);
  config.sites[0].executors.resize(3);
  config.sites[0].executor_faults = 1;
  testing::StoredState before({0, 3}, config);
  std::map<Sequence, crypto::Digest> digests;
  for (const Sequence checkpoint : {8U, 16U, 24U}) {
    before.execute_up_to(checkpoint);
    digests[checkpoint] = before.execution.checkpoint();
    before.checkpoints.keep_wide();
    before.checkpoints.take(checkpoint, {}, false);
    before.checkpoints.store_wide(true);
  }
  digests.erase(8);

  step::layout::Stored stored = before.on_disk();
  testing::StoredState after({0, 3}, config);
  ASSERT_TRUE(after.snapshots.open(stored));
  for (const bool wide : {true, false}) {
    std::map<Sequence, crypto::Digest> given;
    for (const auto& [sequence, pages] : after.snapshots.kept(wide)) {
      given[sequence] = pages_root(pages);
    }
    EXPECT_TRUE(given == digests) << "wide: " << wide;
  }
}

}  // namespace
}  // namespace steward::state
