#include "server/state/record_maintenance.h"

#include <gtest/gtest.h>

#include "server/state/testing/stored_state.h"
#include "server/state/testing/stored_tree.h"

namespace steward::state {
namespace {

TEST(RecordMaintenance, OnlyDamageThatAStepHasMetDelaysTheStart) {
  testing::StoredState server({0, 0});
  records::Forest& forest = server.snapshots.forest();
  forest.suspects().insert(records::Range{});
  EXPECT_FALSE(server.maintenance.delays_start());
  forest.note_failure({}, server.box.output().write);
  EXPECT_TRUE(server.maintenance.delays_start());
  forest.suspects().clear();
  EXPECT_FALSE(server.maintenance.delays_start());
}

TEST(RecordMaintenance, AfterThreeFailuresAWholeScrubPrecedesTheStart) {
  testing::StoredState server({0, 0});
  records::Forest& forest = server.snapshots.forest();
  for (int i = 0; i < 3; ++i) forest.note_failure({}, server.box.output().write);
  forest.suspects().clear();
  EXPECT_TRUE(server.maintenance.delays_start());
  server.maintenance.on_scrub_timer(false);
  EXPECT_FALSE(server.maintenance.delays_start());
  server.maintenance.finish_step();
  EXPECT_TRUE(forest.failures().empty());
}

TEST(RecordMaintenance, DamageThatTheScrubHasFoundOutlivesTheEpoch) {
  ScrubProgress scrub;
  for (int epoch = 0; epoch < 2; ++epoch) {
    testing::StoredTree server(0, testing::StoredTree::damaged_disk_with(100));
    RecordMaintenance maintenance(server.config, 1, {}, scrub, server.snapshots, server.box);
    maintenance.open();
    while (!scrub.has_passed) maintenance.on_scrub_timer(true);
    maintenance.finish_step();
    EXPECT_EQ(server.snapshots.forest().suspects().size(), 1U) << epoch;
  }
}

TEST(RecordMaintenance, AnAbandonedStepRestartsTheScrubButItsNoteDoesNot) {
  testing::StoredTree server(0, testing::StoredTree::disk_with(4000));
  ScrubProgress scrub;
  scrub.has_passed = true;
  for (int epoch = 0; epoch < 1000; ++epoch) {
    RecordMaintenance maintenance(server.config, 1, {}, scrub, server.snapshots, server.box);
    if (epoch == 0) maintenance.note_failure({}, server.box.output().write);
    maintenance.start();
    maintenance.on_scrub_timer(true);
    if (epoch == 0) {
      EXPECT_FALSE(scrub.has_passed);
    }
  }
  EXPECT_TRUE(scrub.has_passed);
}

}  // namespace
}  // namespace steward::state
