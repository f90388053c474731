#include "state/record_maintenance.h"

#include <gtest/gtest.h>

#include "state/testing/stored_state.h"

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

}  // namespace
}  // namespace steward::state
