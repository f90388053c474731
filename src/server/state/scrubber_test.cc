#include "server/state/scrubber.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_tree.h"

namespace steward::state {
namespace {

struct ScrubbedServer : testing::StoredTree {
  explicit ScrubbedServer(storage::testing::MemoryStore disk) : StoredTree(0, std::move(disk)) {}

  wire::RecordHealth health() const {
    wire::RecordHealth health;
    scrubber.add_to(health);
    return health;
  }
  // Returns how often the timer had to fire.
  int finish_pass(bool hurry) {
    int steps = 0;
    for (const std::uint64_t before = health().scrubs; health().scrubs == before; ++steps) {
      STEWARD_CHECK(steps < 1000);
      scrubber.on_timer(hurry);
      scrubber.check_invariants();
    }
    return steps;
  }

  ScrubProgress progress;
  Scrubber scrubber{snapshots, 60s, progress, box};
};

TEST(Scrubber, ReadsInStepsAndWaitsForTheIntervalAfterAPass) {
  ScrubbedServer server(testing::StoredTree::disk_with(4000));
  server.scrubber.start();
  EXPECT_LT(server.timer(step::TimerClass::kScrub).value(), 1s);
  server.scrubber.on_timer(false);
  EXPECT_FALSE(server.scrubber.has_finished());
  EXPECT_GT(server.health().scrub_percent, 0U);
  EXPECT_LT(server.health().scrub_percent, 50U);
  server.finish_pass(false);
  EXPECT_TRUE(server.scrubber.has_finished());
  EXPECT_EQ(server.health().scrub_percent, 100U);
  EXPECT_EQ(server.timer(step::TimerClass::kScrub), 60s);
  EXPECT_TRUE(server.snapshots.forest().suspects().empty());
}

TEST(Scrubber, TakesFewerStepsInAHurry) {
  ScrubbedServer server(testing::StoredTree::disk_with(4000));
  const int hurried = server.finish_pass(true);
  EXPECT_LT(hurried, server.finish_pass(false));
}

TEST(Scrubber, EachPassMakesDamageSuspect) {
  ScrubbedServer server(testing::StoredTree::damaged_disk_with(100));
  for (int pass = 0; pass < 2; ++pass) {
    server.snapshots.forest().suspects().clear();
    server.finish_pass(false);
    EXPECT_EQ(server.snapshots.forest().suspects().size(), 1U) << pass;
  }
}

TEST(Scrubber, CountsNoPassWhileTheServerLacksTheStateOfItsEpoch) {
  ScrubbedServer server({});
  server.snapshots.inherit({});
  server.scrubber.on_timer(false);
  EXPECT_EQ(server.health().scrubs, 0U);
  EXPECT_EQ(server.timer(step::TimerClass::kScrub), 1s);
}

TEST(Scrubber, FinishesItsPassAndBeginsAnotherInAStateThatTheServerHasFetched) {
  ScrubbedServer server(testing::StoredTree::disk_with(4000));
  server.scrubber.on_timer(false);
  const std::uint64_t percent = server.health().scrub_percent;
  ASSERT_GT(percent, 0U);
  ScrubbedServer fetching({});
  fetching.snapshots.inherit({});
  Scrubber(fetching.snapshots, 60s, server.progress, fetching.box).start();
  EXPECT_EQ(server.health().scrub_percent, percent);
  server.finish_pass(true);
  EXPECT_LT(server.timer(step::TimerClass::kScrub).value(), 1s);
  EXPECT_FALSE(server.scrubber.has_finished());
  server.finish_pass(true);
  EXPECT_EQ(server.timer(step::TimerClass::kScrub), 60s);
}

TEST(Scrubber, FinishesAPassAlthoughEachStepIsInAnotherEpoch) {
  ScrubbedServer server(testing::StoredTree::disk_with(4000));
  wire::RecordHealth health;
  for (int epoch = 0; epoch < 1000 && health.scrubs == 0; ++epoch) {
    Scrubber scrubber(server.snapshots, 60s, server.progress, server.box);
    scrubber.start();
    scrubber.on_timer(false);
    scrubber.add_to(health);
  }
  EXPECT_EQ(health.scrubs, 1U);
}

TEST(Scrubber, BeginsAPassInANewEpochUnlessOneIsUnderWay) {
  ScrubbedServer server(testing::StoredTree::disk_with(4000));
  server.finish_pass(true);
  Scrubber next(server.snapshots, 60s, server.progress, server.box);
  next.start();
  EXPECT_LT(server.timer(step::TimerClass::kScrub).value(), 1s);
  next.on_timer(false);
  wire::RecordHealth health;
  next.add_to(health);
  EXPECT_LT(health.scrub_percent, 50U);
}

}  // namespace
}  // namespace steward::state
