#include "server/state/execution_progress.h"

#include <gtest/gtest.h>

#include "wire/state.pb.h"

namespace steward::state {
namespace {

std::map<PageKey, Bytes> change_that_ended_at(Sequence sequence) {
  wire::ChangePage page;
  page.set_serial(1);
  page.set_ended_at(sequence);
  return {{0, page.SerializeAsString()}};
}

TEST(ExecutionProgressTest, ItsPageCarriesTheCountsAndTheClusterVersion) {
  ExecutionProgress progress(nullptr, std::nullopt);
  progress.set_rules(Rules::newest());
  progress.advance(1);
  progress.advance(2);
  progress.count_update();
  ExecutionProgress other(nullptr, std::nullopt);
  EXPECT_TRUE(other.load({{0, progress.encode(2)}}, {}).value().is(Rules::newest()));
  EXPECT_TRUE(other.rules().is(Rules::oldest())) << "The caller sets the version.";
  EXPECT_EQ(other.position(), 2U);
  EXPECT_EQ(other.updates(), 1U);
}

TEST(ExecutionProgressTest, RefusesMalformedPagesAndUnknownVersions) {
  ExecutionProgress progress(nullptr, std::nullopt);
  wire::ExecutionPage newer;
  newer.set_rules(kNewestRules + 1);
  EXPECT_FALSE(progress.load({}, {}));
  EXPECT_FALSE(progress.load({{0, "\xff"}}, {}));
  EXPECT_FALSE(progress.load({{0, progress.encode(1)}}, {{0, "\xff"}}));
  EXPECT_FALSE(progress.load({{0, newer.SerializeAsString()}}, {}));
}

TEST(ExecutionProgressTest, ThePositionStopsAtTheEndOfAnEpoch) {
  ExecutionProgress progress(nullptr, std::nullopt);
  ASSERT_TRUE(progress.load({{0, progress.encode(5)}}, change_that_ended_at(5)));
  progress.advance(6);
  EXPECT_TRUE(progress.has_ended());
  EXPECT_EQ(progress.executed(), 6U);
  EXPECT_EQ(progress.position(), 5U);
}

TEST(ExecutionProgressTest, ANewEpochCountsOnFromTheFinalState) {
  ExecutionProgress progress(nullptr, crypto::sha256("the initial state"));
  EXPECT_FALSE(progress.has_state());
  ASSERT_TRUE(progress.load({{0, progress.encode(5)}}, change_that_ended_at(5)));
  progress.begin_epoch();
  EXPECT_TRUE(progress.has_state());
  EXPECT_FALSE(progress.has_ended());
  EXPECT_EQ(progress.collect_change(), (PageChanges{{0, std::nullopt}}));
  progress.advance(1);
  EXPECT_EQ(progress.position(), 6U);
}

}  // namespace
}  // namespace steward::state
