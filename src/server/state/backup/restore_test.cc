#include "server/state/backup/restore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/state/testing/kv_state.h"

namespace steward::state {
namespace {

using testing::KvState;
using wire::RestoreProgress;

// The parameter is whether the clusters have accountability.
class RestoreTest : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr std::size_t kKeys = 30;

  RestoreTest() {
    for (std::size_t i = 0; i < kKeys; ++i) old_.set(std::to_string(i), value(i));
    steps_ = old_.steps();
  }

  static Bytes value(std::size_t i) { return Bytes(1 + i * i * i, static_cast<char>('a' + i)); }
  static void expect_all_values(const KvState& state) {
    for (std::size_t i = 0; i < kKeys; ++i) EXPECT_EQ(state.get(std::to_string(i)), value(i)) << i;
  }
  static RestoreProgress restore_all(KvState& state, const std::deque<wire::RestoreStep>& steps) {
    RestoreProgress progress;
    for (const wire::RestoreStep& step : steps) {
      if (progress.error().empty()) progress = state.restore(step);
    }
    return progress;
  }
  // As a restart or a state transfer does it. The copy shares the forest of the original.
  static void copy_state(KvState& from, Execution& to, PageSet& pages) {
    const Pages before = pages.pages();
    pages.replace(from.execution.pages().shared());
    ASSERT_TRUE(to.pages().load(&before));
  }

  KvState old_{1, GetParam()};
  KvState new_{2, GetParam()};
  std::deque<wire::RestoreStep> steps_;
};

INSTANTIATE_TEST_SUITE_P(Accountability, RestoreTest, ::testing::Bool());

TEST_P(RestoreTest, TheDataAppearsAtTheLastStepAndKeepsItsHashKey) {
  ASSERT_GT(steps_.size(), 10U);
  for (const wire::RestoreStep& step : steps_) {
    EXPECT_EQ(new_.execution.service().records(), 0U);
    EXPECT_EQ(new_.restore(step).error(), "");
    EXPECT_EQ(new_.execution.is_restoring(), !step.has_end());
  }
  expect_all_values(new_);
  new_.set("0", "changed");
  EXPECT_EQ(new_.execution.service().records(), kKeys);
}

TEST_P(RestoreTest, ARestoredClusterPassesTheFirstHashKeyOn) {
  restore_all(new_, steps_);
  KvState third(3, GetParam());
  EXPECT_EQ(restore_all(third, new_.steps()).phase(), RestoreProgress::DONE);
  expect_all_values(third);
}

TEST_P(RestoreTest, AServerCanTakeTheStateAfterEachStep) {
  PageSet pages(new_.pages.forest());
  Execution other(new_.make_service(), pages, KvState::make_keys());
  other.pages().flush();
  for (const wire::RestoreStep& step : steps_) {
    new_.restore(step);
    copy_state(new_, other, pages);
    EXPECT_EQ(other.digest(), new_.execution.digest());
    EXPECT_EQ(other.is_restoring(), new_.execution.is_restoring());
  }
  const Bytes get = new_.request({"GET", "7"}, false);
  EXPECT_EQ(other.service().read(KvState::kOperator, get),
            new_.execution.service().read(KvState::kOperator, get));
}

TEST_P(RestoreTest, RepeatedStepsAndThoseOutOfTurnChangeNothing) {
  for (const wire::RestoreStep& step : steps_) {
    new_.restore(step);
    EXPECT_EQ(new_.restore(steps_.front()).next(), step.number() + 1);
    EXPECT_EQ(new_.restore(step).next(), step.number() + 1);
    if (step.number() == 0) {
      EXPECT_EQ(new_.restore(steps_.back()).next(), 1U);
    }
  }
  expect_all_values(new_);
}

TEST_P(RestoreTest, AnotherUpdateEndsItAndLeavesNothingBehind) {
  for (std::size_t i = 0; i + 1 < steps_.size(); ++i) new_.restore(steps_[i]);
  (void)new_.execution.digest();
  new_.set("own", "write");
  EXPECT_EQ(new_.restore(steps_.back()).phase(), RestoreProgress::USED);
  EXPECT_EQ(new_.get("own"), "write");
  EXPECT_EQ(new_.execution.service().records(), 1U);
  std::uint64_t bytes = 0;
  for (const auto& [key, page] : records_pages(new_.execution.pages().shared())) {
    bytes += page.records->root.bytes;
  }
  EXPECT_LT(bytes, 1000U);
}

TEST_P(RestoreTest, CannotReplaceWhatAClusterHolds) {
  new_.set("own", "write");
  EXPECT_EQ(restore_all(new_, steps_).phase(), RestoreProgress::USED);
  EXPECT_EQ(new_.execution.service().records(), 1U);

  KvState restored(3, GetParam());
  restore_all(restored, steps_);
  restore_all(restored, new_.steps());
  EXPECT_EQ(restored.get("own"), "");
  expect_all_values(restored);
}

TEST_P(RestoreTest, IsOnlyForOperators) {
  for (const wire::RestoreStep& step : steps_)
    new_.order(step.SerializeAsString(), true, Bytes(32, 'u'));
  EXPECT_EQ(new_.execution.service().records(), 0U);
}

TEST_P(RestoreTest, RefusesChangedContentAndCanThenBeginAgain) {
  auto changed = steps_;
  changed[changed.size() / 2].mutable_records(0)->mutable_value()->append("x");
  EXPECT_THAT(restore_all(new_, changed).error(), ::testing::HasSubstr("digest"));
  EXPECT_FALSE(new_.execution.is_restoring());
  EXPECT_EQ(restore_all(new_, steps_).phase(), RestoreProgress::DONE);
  expect_all_values(new_);
}

TEST_P(RestoreTest, RefusesTheStateOfAnotherServiceAndKeepsItsOwn) {
  KvState other(3, !GetParam());
  EXPECT_THAT(restore_all(other, steps_).error(), ::testing::HasSubstr("service"));
  other.set("own", "write");
  EXPECT_EQ(other.get("own"), "write");
  EXPECT_EQ(other.execution.service().records(), 1U);
}

TEST_P(RestoreTest, RefusesARecordBeyondTheLimit) {
  wire::RestoreStep step = steps_.front();
  step.add_records()->set_value(Bytes(Records::kMaxBytes, 'v'));
  wire::RestoreRecord& more = *step.add_records();
  more.set_value("v");
  more.set_appends(true);
  EXPECT_NE(new_.restore(step).error(), "");
}

// Has no pages before its first update, and cannot load that state.
class Register : public StateMachine {
 public:
  Bytes apply(BytesView payload) override { return *(changed_[0] = Bytes(payload)); }
  Bytes query(BytesView /*payload*/) const override { return {}; }
  PageChanges collect() override { return std::exchange(changed_, {}); }
  bool load(const std::map<PageKey, Bytes>& pages) override { return pages.contains(0); }
  std::uint64_t size() const override { return 0; }

 private:
  PageChanges changed_;
};

TEST(RestoreOfOwnService, ItsFirstStateIsNotLoadedDuringARestore) {
  KvState source(1);
  source.set("key", Bytes(9000, 'v'));
  KvState restoring(2);
  restoring.restore(source.steps().front());
  PageSet pages(restoring.pages.forest());
  pages.replace(restoring.execution.pages().shared());
  Execution restarted(std::make_unique<Register>(), pages, KvState::make_keys());
  EXPECT_TRUE(restarted.pages().load());
  EXPECT_TRUE(restarted.is_restoring());
}

}  // namespace
}  // namespace steward::state
