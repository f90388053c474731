#include "server/state/reported_state.h"

#include <gtest/gtest.h>

#include "server/state/page_keys.h"
#include "server/state/testing/stored_tree.h"

namespace steward::state {
namespace {

// The server has fetched and reported a state of which one page is in its stored snapshot, one only
// in its memory, and one only at the source.
class ReportedStateTest : public ::testing::Test {
 protected:
  static constexpr Sequence kWide = 640;
  static constexpr PageKey kStored = kServicePages;
  static constexpr PageKey kInMemory = kServicePages + 1;
  static constexpr PageKey kFetched = kServicePages + 2;
  static constexpr PageKey kAbsent = kServicePages + 3;

  ReportedStateTest() {
    take_checkpoint(256, {{kStored, "stored"}, {1, "of the site"}});
    server_->snapshots.pages().apply({{kInMemory, "in memory"}}, 0);
    PageSet& state = source_.snapshots.pages();
    state.apply({{kStored, "stored"}, {kInMemory, "in memory"}, {kFetched, "fetched"}}, 0);
    digest_ = state.root();
    server_->snapshots.fetch_wide(certificate(kWide), source_.box.self());
    reported().put(kWide, finish_fetch());
    server_->commit();
  }

  ReportedState& reported() { return server_->snapshots.reported(); }

  wire::StableCheckpoint certificate(Sequence sequence) {
    wire::StableCheckpoint made;
    made.set_sequence(sequence);
    made.set_digest(source_.snapshots.pages().root().str());
    return made;
  }

  Pages finish_fetch() {
    for (auto& sends = server_->box.output().sends;; sends.erase(sends.begin())) {
      wire::StateRequest request;
      EXPECT_TRUE(request.ParseFromString(sends.at(0).body));
      auto answer = answer_request(request, source_.snapshots.pages().pages(), 1 << 20);
      answer.set_wide(request.wide());
      if (const auto whole = server_->snapshots.on(sends[0].to.at(0), answer).snapshot) {
        sends.clear();
        return whole->pages;
      }
    }
  }

  Pages fetch_snapshot_of_own_site() {
    source_.snapshots.pages().apply({{1, "site"}, {kStored, "a"}, {kFetched, "b"}, {kAbsent, "c"}},
                                    0);
    server_->snapshots.fetch(certificate(512), 1);
    return finish_fetch();
  }

  void take_checkpoint(Sequence sequence, const PageChanges& changes) {
    server_->snapshots.pages().apply(changes, 0);
    server_->snapshots.keep(sequence, server_->snapshots.pages().root(), false);
  }

  step::layout::Differences on_disk() {
    server_->commit();
    return step::layout::load(server_->store)->reported;
  }

  bool outlasts_a_restart() {
    const step::layout::Differences stored = on_disk();
    server_ = std::make_unique<testing::StoredTree>(0, server_->store);
    EXPECT_TRUE(server_->is_intact);
    reported().open(stored);
    return reported().sequence() == kWide && pages_root(reported().pages().value()) == digest_;
  }

  testing::StoredTree source_{1, testing::StoredTree::disk_with(50)};
  std::unique_ptr<testing::StoredTree> server_ =
      std::make_unique<testing::StoredTree>(0, testing::StoredTree::disk_with(10));
  crypto::Digest digest_;
};

TEST_F(ReportedStateTest, WritesOnlyThePagesThatTheStoreLacks) {
  EXPECT_EQ(on_disk().pages, (PageChanges{{kInMemory, "in memory"}}));
  ASSERT_TRUE(outlasts_a_restart());
  EXPECT_EQ(find_records(reported().pages().value(), 0)->root.records, 50U);
}

TEST_F(ReportedStateTest, OutlastsCheckpointsBeforeAndAfterARestart) {
  take_checkpoint(384, {{kStored, "changed"}});
  ASSERT_TRUE(outlasts_a_restart());
  take_checkpoint(512, {{kStored, std::nullopt}, {kAbsent, "new"}});
  EXPECT_TRUE(outlasts_a_restart());
}

TEST_F(ReportedStateTest, OutlastsAFetchThatOverwritesItsPages) {
  fetch_snapshot_of_own_site();
  EXPECT_TRUE(outlasts_a_restart());
}

TEST_F(ReportedStateTest, OutlastsTheInstallationOfAnotherSnapshot) {
  server_->snapshots.replace(fetch_snapshot_of_own_site());
  server_->snapshots.installed(512, server_->snapshots.pages().root());
  EXPECT_TRUE(outlasts_a_restart());
}

TEST_F(ReportedStateTest, IsErasedIfAPageHasChangedOnDisk) {
  server_->store.pairs.at(step::layout::fetched_key(1, kFetched)) = "damaged";
  EXPECT_FALSE(outlasts_a_restart());
  EXPECT_EQ(on_disk().marker.sequence(), 0U);
  EXPECT_TRUE(on_disk().pages.empty());
}

// No other server may have the ranges that are intact here.
TEST_F(ReportedStateTest, StaysWithItsHolesIfAStepHasFailedOnItsRecords) {
  server_->snapshots.forest().note_failure({}, server_->box.output().write);
  ASSERT_TRUE(outlasts_a_restart());
  EXPECT_FALSE(reported().has_holes()) << "the failure was in other records";
  const records::Link root = find_records(reported().pages().value(), 0)->root.link;
  storage::MemoryTape::flip_bit(root.address + root.size / 2, 0, server_->store.pairs, nullptr);
  ASSERT_TRUE(outlasts_a_restart());
  EXPECT_TRUE(reported().has_holes());
}

}  // namespace
}  // namespace steward::state
