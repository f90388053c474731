#include "state/checkpoint_store.h"

#include <gtest/gtest.h>

#include "state/testing/stored_state.h"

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

TEST(CheckpointStore, StoresTheLastWideCheckpointOnceTheSiteHasStarted) {
  testing::StoredState server({0, 0});
  server.execute_up_to(8);
  server.execution.checkpoint();
  server.checkpoints.keep_wide();
  server.execute_up_to(11);
  server.checkpoints.take(128, {}, false);
  server.checkpoints.store_wide(false, false);
  EXPECT_EQ(server.on_disk().wide.sequence(), 0U);
  server.checkpoints.store_wide(true, false);
  EXPECT_EQ(server.on_disk().wide.sequence(), 8U);
}

}  // namespace
}  // namespace steward::state
