#include "server/state/state_pages.h"

#include <gtest/gtest.h>

#include "server/state/testing/memory_store.h"

namespace steward::state {
namespace {

struct PagedNotebook {
  explicit PagedNotebook(std::optional<crypto::Digest> initial = std::nullopt)
      : progress(nullptr, initial) {}

  // It executes a batch that appends to the notebook's page "x".
  void execute(bool is_marked = false) {
    progress.advance(progress.executed() + 1);
    service.apply("x");
    pages.finish_batch(is_marked);
  }
  void load_change(const wire::ChangePage& change) {
    ASSERT_TRUE(progress.load({{0, progress.encode(progress.executed())}},
                              {{0, change.SerializeAsString()}}));
  }

  PageSet set;
  testing::Notebook service;
  ExecutionProgress progress;
  Sessions sessions{progress, {}};
  AgreedClock clock;
  OrderTrace admin_log;
  Restore restore{service, set, 1};
  OpenActions actions{nullptr};
  ActionLog action_log{set};
  StatePages pages{set,       service, progress, sessions,  clock,
                   admin_log, restore, actions,  action_log};
};

TEST(StatePagesTest, ADigestIsKnownUntilTheNextBatch) {
  PagedNotebook state;
  const crypto::Digest first = state.pages.digest();
  EXPECT_EQ(state.pages.known_digest(), first);
  state.execute();
  EXPECT_FALSE(state.pages.known_digest());
  EXPECT_NE(state.pages.digest(), first);
}

TEST(StatePagesTest, InstallsACheckpointWithItsClusterVersionAndKeepsThePagesOfItsSite) {
  PagedNotebook source;
  source.pages.set_rules(Rules::newest());
  source.execute();
  const crypto::Digest digest = source.pages.checkpoint();
  EXPECT_EQ(source.pages.take_digests().at(0).second, digest);
  PagedNotebook state;
  state.set.apply({{1, "own"}}, 0);
  state.pages.hold(1, source.pages.take_checkpoint().value().second);
  state.pages.install(1);
  EXPECT_FALSE(state.pages.holds(1));
  EXPECT_EQ(state.pages.digest(), digest);
  EXPECT_EQ(state.service.query("x"), "x");
  EXPECT_TRUE(state.progress.rules().is(Rules::newest()));
  EXPECT_EQ(state.set.range(0, kExecutionPage).at(1), "own");
}

TEST(StatePagesTest, TheFinalStateOfAnEpochBecomesTheInitialStateOfTheNext) {
  PagedNotebook old;
  old.execute();
  wire::ChangePage ended;
  ended.set_ended_at(1);
  old.load_change(ended);
  old.progress.advance(2);
  const Pages last = old.pages.final_state();
  PagedNotebook next(pages_root(last));
  next.pages.hold_initial(last);
  next.pages.install(0);
  EXPECT_FALSE(next.pages.holds(0));
  EXPECT_EQ(next.progress.executed(), 0U);
  EXPECT_EQ(next.progress.position(), 1U);
  EXPECT_EQ(next.service.query("x"), "x");
}

TEST(StatePagesTest, KeepsTheWantedStates) {
  PagedNotebook state;
  state.pages.want_states({1});
  state.execute();
  const crypto::Digest digest = state.pages.digest();
  state.execute();
  const auto kept = state.pages.take_wanted_states();
  ASSERT_EQ(kept.size(), 1U);
  EXPECT_EQ(pages_root(kept.at(1)), digest);
}

TEST(StatePagesTest, KeepsTheLastMarkedStatesWhileAChangeIsPending) {
  PagedNotebook state;
  state.execute(/*is_marked=*/true);
  EXPECT_TRUE(state.pages.take_marked_states().empty());
  wire::ChangePage pending;
  pending.mutable_pending()->set_change("change");
  state.load_change(pending);
  for (int i = 0; i < 4; ++i) state.execute(/*is_marked=*/true);
  state.execute();
  const auto marked = state.pages.take_marked_states();
  ASSERT_EQ(marked.size(), 3U);
  EXPECT_EQ(marked.begin()->first, 3U);
}

}  // namespace
}  // namespace steward::state
