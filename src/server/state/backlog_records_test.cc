#include "server/state/backlog_records.h"

#include <gtest/gtest.h>

#include <optional>

#include "server/state/testing/kv_state.h"

namespace steward::state {
namespace {

site::BacklogStore& backlog_of(testing::KvState& state) { return *state.execution.backlog(); }

TEST(BacklogRecordsTest, HoldsTheLastValueOfEachNameUntilItIsCleared) {
  PageSet pages;
  BacklogRecords backlog(pages.forest());
  const crypto::Digest without = pages.root();
  const Bytes largest(site::BacklogStore::kMaxValueBytes, 'x');
  backlog.put("name", "first");
  backlog.put("name", largest);
  backlog.flush(pages);
  EXPECT_TRUE(backlog.get("name") == largest);
  EXPECT_EQ(backlog.get("other"), std::nullopt);
  EXPECT_GE(backlog.bytes(), largest.size());
  EXPECT_NE(pages.root(), without);

  backlog.clear();
  backlog.flush(pages);
  EXPECT_EQ(backlog.get("name"), std::nullopt);
  EXPECT_EQ(backlog.bytes(), 0U);
  EXPECT_EQ(pages.root(), without);
}

// Without a key, the backlog's page is the only one of its group.
TEST(BacklogRecordsTest, IsInTheSitesSnapshotButInNothingThatSitesShare) {
  for (const bool has_keys : {false, true}) {
    testing::KvState plain(1);
    testing::KvState fetching(1);
    backlog_of(fetching).put("name", "batch");
    for (testing::KvState* state : {&plain, &fetching}) {
      state->order(state->request({has_keys ? "SET" : "DEL", "key", "value"}, true));
    }
    const crypto::Digest digest = plain.execution.digest();
    EXPECT_EQ(fetching.execution.checkpoint(), digest);
    EXPECT_EQ(pages_root(fetching.execution.pages().take_checkpoint().value().second), digest);
    EXPECT_EQ(pages_root(fetching.execution.pages().shared()), digest);
    EXPECT_NE(find_page(fetching.pages.pages(), kBacklogPage), nullptr);
    EXPECT_NE(fetching.pages.root(), plain.pages.root());
  }
}

TEST(BacklogRecordsTest, OutlastsAnInstallationWithWhatWasAddedSinceTheLastSnapshot) {
  testing::KvState state(1);
  const Pages own = state.execution.pages().shared();
  state.set("key", "value");
  const Pages fetched = state.execution.pages().shared();
  state.pages.replace(own);
  ASSERT_TRUE(state.execution.pages().load());

  backlog_of(state).put("earlier", "one");
  state.execution.pages().flush();
  backlog_of(state).put("later", "two");
  state.execution.pages().hold(1, fetched);
  state.execution.install(1);
  EXPECT_EQ(state.get("key"), "value");
  EXPECT_EQ(state.execution.digest(), pages_root(fetched));
  EXPECT_EQ(backlog_of(state).get("earlier"), "one");
  EXPECT_EQ(backlog_of(state).get("later"), "two");
}

TEST(BacklogRecordsTest, ALoadBringsBackTheBacklogOfItsSnapshot) {
  testing::KvState state(1);
  state.set("key", "value");
  state.execution.pages().flush();
  const Pages without = state.pages.pages();
  backlog_of(state).put("name", "saved");
  state.execution.pages().flush();
  const Pages with = state.pages.pages();
  backlog_of(state).put("name", "unsaved");

  state.pages.replace(with);
  ASSERT_TRUE(state.execution.pages().load());
  EXPECT_EQ(backlog_of(state).get("name"), "saved");
  state.pages.replace(without);
  ASSERT_TRUE(state.execution.pages().load());
  EXPECT_EQ(backlog_of(state).bytes(), 0U);
}

}  // namespace
}  // namespace steward::state
