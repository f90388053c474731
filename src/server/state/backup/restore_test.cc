#include "server/state/backup/restore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/state/page_keys.h"
#include "server/state/testing/kv_state.h"
#include "service/request/watch.h"
#include "storage/records/tree.h"

namespace steward::state {
namespace {

using testing::KvState;
using wire::RestoreProgress;

constexpr Rules kVersion7 = Rules::first_with(Feature::kRestore);

wire::Update step_of_a_change() {
  wire::Update update;
  update.set_reconfigures(true);
  return update;
}

wire::Update raise_to_newest() {
  wire::Update update;
  update.set_raise_rules(kNewestRules);
  return update;
}

kv::Response submit_request(KvState& state, const kv::Request& request) {
  const Bytes payload = request.SerializeAsString();
  Bytes result =
      state.order(state.is_audited ? audit::Provenance().request(payload, true) : payload);
  if (state.is_audited) result = audit::Provenance().result(result).value();
  kv::Response response;
  response.ParseFromString(result);
  return response;
}

kv::Request request_of(std::initializer_list<const char*> words) {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  for (const char* word : words) command.add_args(word);
  return request;
}

void set_maxmemory(KvState& state, std::uint64_t bytes) {
  kv::Request request;
  request.set_new_maxmemory(bytes);
  submit_request(state, request);
}

std::uint64_t watched_version(KvState& state, const char* key) {
  return read_u64(submit_request(state, request_of({"WATCH", key})).values(0).bulk(), 0);
}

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

// Without a word, it deletes the user's rule.
void edit_user(KvState& state, const char* name, const char* word = nullptr) {
  kv::RulesOrder order;
  kv::RuleEdit& edit = *order.add_edits();
  edit.set_name(name);
  word == nullptr ? edit.set_removes(true) : edit.add_words(word);
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  EXPECT_TRUE(submit_request(state, request).has_rules());
}

std::string users_of(KvState& state) {
  kv::Request request;
  request.set_rules_order("");
  kv::RuleSet rules;
  rules.ParseFromString(submit_request(state, request).rules());
  std::string names;
  for (const kv::NamedRule& one : rules.users()) names += one.name() + ";";
  return names;
}

std::deque<wire::RestoreStep> choosing(std::deque<wire::RestoreStep> steps, RulesOf kept,
                                       std::uint64_t seen_version) {
  steps.back().mutable_end()->set_seen_rules_version(seen_version);
  steps.back().mutable_end()->set_takes_snapshots_rules(kept == RulesOf::kSnapshot);
  return steps;
}

TEST_P(RestoreTest, AccessRulesNeedNoChoiceUnlessTheyConflict) {
  edit_user(new_, "bob", "on");
  EXPECT_EQ(restore_all(new_, steps_).error(), "");
  EXPECT_EQ(users_of(new_), "bob;");
  for (const bool has_the_same : {false, true}) {
    KvState third(3, GetParam());
    if (has_the_same) edit_user(third, "bob", "on");
    EXPECT_EQ(restore_all(third, new_.steps()).error(), "");
    EXPECT_EQ(users_of(third), "bob;");
  }
}

TEST_P(RestoreTest, AccessRulesThatConflictNeedAChoice) {
  edit_user(old_, "default", "off");
  for (const RulesOf kept : {RulesOf::kCluster, RulesOf::kSnapshot}) {
    KvState target(3, GetParam());
    edit_user(target, "bob", "on");
    EXPECT_THAT(restore_all(target, old_.steps()).error(), ::testing::HasSubstr("--acl"));
    EXPECT_EQ(target.execution.service().records(), 0U);
    EXPECT_FALSE(target.execution.is_restoring());
    EXPECT_EQ(restore_all(target, choosing(old_.steps(), kept, 1)).error(), "");
    EXPECT_EQ(users_of(target), kept == RulesOf::kCluster ? "bob;" : "default;");
  }
}

TEST_P(RestoreTest, AccessRulesThatWereAllDeletedDoNotComeBack) {
  edit_user(old_, "ann", "on");
  edit_user(new_, "ann", "on");
  edit_user(new_, "ann");
  EXPECT_THAT(restore_all(new_, old_.steps()).error(), ::testing::HasSubstr("--acl"));
  EXPECT_EQ(restore_all(new_, choosing(old_.steps(), RulesOf::kCluster, 2)).error(), "");
  EXPECT_EQ(users_of(new_), "");
}

TEST_P(RestoreTest, AccessRulesThatAreEditedMeanwhileVoidTheChoice) {
  const auto steps = choosing(steps_, RulesOf::kSnapshot, 0);
  new_.restore(steps.front());
  edit_user(new_, "default", "off");
  EXPECT_THAT(restore_all(new_, steps).error(), ::testing::HasSubstr("edited"));
  EXPECT_EQ(users_of(new_), "default;");
  EXPECT_EQ(restore_all(new_, choosing(steps_, RulesOf::kSnapshot, 1)).error(), "");
  EXPECT_EQ(users_of(new_), "default;");  // Without its rule, that user would have all rights.
  EXPECT_EQ(new_.execution.service().built_in().signal(wire::Signal::kPermissions),
            2U);  // Gateways notice.
}

TEST_P(RestoreTest, AccessRulesOutlastTheClustersOwnSnapshotUnlessTheyOpenIt) {
  edit_user(new_, "ann", "on");
  edit_user(new_, "default", "off");
  const auto steps = new_.steps();
  const Bytes digest = new_.execution.digest().str();
  wire::RestoreStep note;
  note.set_notes_history(true);
  note.set_history(new_.restore(note).history() + digest);
  new_.restore(note);
  edit_user(new_, "ann");
  edit_user(new_, "default", "on");
  EXPECT_THAT(restore_all(new_, steps).error(), ::testing::HasSubstr("--acl"));
  edit_user(new_, "default", "off");
  EXPECT_EQ(restore_all(new_, steps).phase(), RestoreProgress::DONE);
  EXPECT_EQ(users_of(new_), "default;");
}

TEST_P(RestoreTest, AccessRulesAreNeitherToldNorChosenAtVersion8) {
  KvState target(3, GetParam(), Rules(8));
  edit_user(target, "bob", "on");
  wire::RestoreStep question;
  question.set_asks_for_rules(true);
  EXPECT_EQ(target.restore(question).SerializeAsString(), target.restore({}).SerializeAsString());
  EXPECT_EQ(restore_all(target, choosing(steps_, RulesOf::kSnapshot, 0)).error(), "");
  EXPECT_EQ(users_of(target), "bob;");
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
  set_maxmemory(new_, 1);
  for (const wire::RestoreStep& step : steps_) {
    new_.restore(step);
    copy_state(new_, other, pages);
    EXPECT_EQ(other.digest(), new_.execution.digest());
    EXPECT_EQ(other.is_restoring(), new_.execution.is_restoring());
    RestoreProgress stored;
    stored.ParseFromString(*find_page(pages.pages(), kRestorePage)->content);
    EXPECT_EQ(stored.next(), step.number() + 1);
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

TEST_P(RestoreTest, HarmlessUpdatesNeitherPreventNorEndIt) {
  for (const wire::RestoreStep& step : steps_) {
    set_maxmemory(new_, 1);
    submit_request(new_, request_of({"DBSIZE"}));
    watched_version(new_, "7");
    new_.order(step_of_a_change());
    new_.order(raise_to_newest());
    const RestoreProgress progress = new_.restore(step);
    ASSERT_EQ(progress.next(), step.number() + 1) << progress.obstacle();
    if (!step.has_end()) continue;
    EXPECT_FALSE(progress.is_used());
    EXPECT_EQ(progress.replaced_settings(), "maxmemory 1, scripts none");
    EXPECT_EQ(progress.restored_settings(), "maxmemory none, scripts none");
  }
  expect_all_values(new_);
}

TEST_P(RestoreTest, Version7RefusesAfterAnyUpdateUntilItIsRaised) {
  KvState older(3, GetParam(), kVersion7);
  older.restore(steps_.front());
  EXPECT_TRUE(older.execution.holds_back(older.next_item(step_of_a_change())));
  submit_request(older, request_of({"DBSIZE"}));
  EXPECT_FALSE(older.execution.is_restoring());
  RestoreProgress refusal;
  refusal.set_phase(RestoreProgress::USED);
  refusal.set_updates(1);
  refusal.set_is_used(true);
  refusal.set_mark(kRestoreMark);
  EXPECT_EQ(restore_all(older, steps_).SerializeAsString(), refusal.SerializeAsString());
  older.order(raise_to_newest());
  EXPECT_EQ(restore_all(older, steps_).phase(), RestoreProgress::DONE);
  expect_all_values(older);
}

TEST_P(RestoreTest, OutlastsARaiseThatGivesTheServiceMoreRecords) {
  KvState older(3, GetParam(), Rules(9));
  PageSet pages(older.pages.forest());
  Execution other(older.make_service(), pages, KvState::make_keys(Rules(9)));
  other.pages().flush();
  for (; steps_.size() > 1; steps_.pop_front()) older.restore(steps_.front());
  older.order(raise_to_newest());
  copy_state(older, other, pages);
  EXPECT_EQ(other.digest(), older.execution.digest());
  EXPECT_EQ(older.restore(steps_.front()).phase(), RestoreProgress::DONE);
  expect_all_values(older);
}

TEST_P(RestoreTest, HoldsBackClientsButNoChangeAndCanBeCancelled) {
  const Execution& execution = new_.execution;
  new_.restore(steps_.front());
  EXPECT_TRUE(execution.holds_back(new_.next_item({})));
  EXPECT_TRUE(execution.holds_back(new_.next_item(step_of_a_change(), Bytes(32, 'u'))));
  EXPECT_FALSE(execution.holds_back(new_.next_item(step_of_a_change())));
  EXPECT_FALSE(execution.holds_back(new_.next_item(raise_to_newest())));
  wire::RestoreStep cancel;
  cancel.set_cancels(true);
  EXPECT_EQ(new_.restore(cancel).phase(), RestoreProgress::NEW);
  EXPECT_FALSE(execution.holds_back(new_.next_item({})));
  EXPECT_EQ(restore_all(new_, steps_).phase(), RestoreProgress::DONE);
}

TEST_P(RestoreTest, AnEmptiedStoreTakesTheSnapshotAgainUnlessThatErasesEvidence) {
  restore_all(new_, steps_);
  submit_request(new_, request_of({"FLUSHALL"}));
  const RestoreProgress progress = restore_all(new_, steps_);
  if (GetParam()) {
    EXPECT_THAT(progress.obstacle(), ::testing::HasSubstr("evidence"));
    EXPECT_EQ(new_.execution.service().records(), 0U);
  } else {
    EXPECT_FALSE(progress.is_used());
    expect_all_values(new_);
  }
}

TEST_P(RestoreTest, NoVersionFromBeforeItIsValidOrGivenAgain) {
  const std::uint64_t in_snapshot = watched_version(old_, "missing");
  ASSERT_EQ(watched_version(new_, "missing"), in_snapshot);
  const std::uint64_t last = watched_version(new_, "other");
  ASSERT_EQ(restore_all(new_, old_.steps()).phase(), RestoreProgress::DONE);
  kv::Request transaction = request_of({"SET", "missing", "x"});
  transaction.set_atomic(true);
  transaction.add_watches(kv::Watch{"missing", in_snapshot}.encode());
  EXPECT_TRUE(submit_request(new_, transaction).conflict());
  EXPECT_GT(watched_version(new_, "other"), last);
}

TEST_P(RestoreTest, OnlyTheSameSessionsGiveTheSameHistory) {
  wire::RestoreStep note;
  note.set_notes_history(true);
  const Bytes table = old_.restore(note).history();
  ASSERT_NE(table, "");
  wire::RestoreStep question;
  question.set_history(table + old_.execution.digest().str());
  EXPECT_EQ(old_.restore(question).history(), "");
  wire::RestoreStep naming = question;
  naming.set_notes_history(true);
  EXPECT_EQ(old_.restore(naming).history(), question.history());
  old_.set("later", "write");
  old_.restore(note);
  EXPECT_EQ(old_.restore(question).history(), question.history());

  KvState wiped(1, GetParam());
  wiped.restore(note);  // A Byzantine server can replay these steps.
  wiped.restore(naming);
  EXPECT_EQ(wiped.restore(question).history(), "");
}

// Its only key has a deadline of one byte, which stops every server that reads it.
wire::RestoreStep crafted_state() {
  constexpr PageKey kTreeOfDeadlines = 1;
  const RecordKey key = kv::Keyspace(kv::HashKey{}).place_of("key");
  PageSet pages;
  Records deadlines{records::Tree(pages.forest())};
  deadlines.put(key, "x");
  wire::RestoreStep step;
  step.set_id("crafted");
  wire::RestoreRecord& record = *step.add_records();
  record.set_tree(kTreeOfDeadlines);
  record.set_position(key.position);
  record.set_name(Bytes(key.name));
  record.set_value("x");
  const Bytes summary = deadlines.tree().write().summary();
  step.mutable_end()->set_digest(fold_page({}, kRecordsPages + kTreeOfDeadlines, summary).str());
  return step;
}

TEST(SeveralOperators, OneCannotLoadAStateOrKeepARestoreUnderWayInVersion9) {
  KvState earlier(0, false, Rules(9));
  wire::RestoreStep first;
  first.set_id("begun in the epoch before");
  earlier.restore(first);

  auto keys = std::make_shared<crypto::KeyDirectory>(*KvState::make_keys(Rules(9)));
  keys->operators_needed = 2;
  PageSet pages(earlier.pages.forest());
  Execution execution(earlier.make_service(), pages, keys);
  pages.replace(earlier.execution.pages().shared());
  ASSERT_TRUE(execution.pages().load(nullptr));
  ASSERT_TRUE(execution.is_restoring());
  const auto order = [&](const Bytes& payload, bool restores) {
    wire::Update update;
    update.set_payload(payload);
    update.set_restores(restores);
    execution.execute(execution.executed() + 1, wire::make_batch({earlier.next_item(update)}));
    earlier.order(wire::Update());  // The next item then has a new session.
    return execution.take_replies().at(0).result();
  };
  for (const wire::RestoreStep& step : {first, crafted_state()}) {
    RestoreProgress progress;
    progress.ParseFromString(order(step.SerializeAsString(), true));
    EXPECT_THAT(progress.error(), ::testing::HasSubstr("operators_needed=1"));
    EXPECT_FALSE(execution.is_restoring());
  }
  order(earlier.request({"SET", "key", "value"}, true), false);
  EXPECT_EQ(execution.service().records(), 1U);
}

TEST(SecondRestore, AFailedOneLeavesTheAdoptedHashKey) {
  KvState first(1);
  first.set("key", "value");
  KvState audited(4, true);
  KvState second(2);
  for (const auto& step : first.steps()) second.restore(step);
  submit_request(second, request_of({"FLUSHALL"}));
  RestoreProgress progress;
  for (const auto& step : audited.steps()) progress = second.restore(step);
  ASSERT_NE(progress.error(), "");
  second.set("key", "again");
  KvState third(3);
  for (const auto& step : second.steps()) third.restore(step);
  EXPECT_EQ(third.get("key"), "again");
}

TEST(SecondRestore, TheStoreKeepsTheLaterTime) {
  for (const UnixMs in_snapshot : {1000U, 3000U}) {
    kv::KvStore replaced({});
    replaced.use_records(Records::in_memory());
    replaced.advance_time({2000});
    kv::KvStore restored({});
    restored.use_records(Records::in_memory());
    restored.advance_time({in_snapshot});
    restored.continue_after_restore(replaced.lasting_state(), RulesOf::kCluster);
    EXPECT_EQ(restored.time(), std::max<UnixMs>(in_snapshot, 2000));
  }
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

TEST(RestoreOfOwnService, ItIsEmptyUntilAnUpdateReachesIt) {
  KvState maker(1);  // It only encodes updates, each in a new session.
  PageSet pages;
  Execution own(std::make_unique<Register>(), pages, KvState::make_keys(kVersion7));
  const auto order = [&](const wire::Update& update) {
    own.execute(own.executed() + 1, wire::make_batch({maker.next_item(update)}));
    maker.order(wire::Update());
    return own.take_replies().at(0).result();
  };
  const auto is_empty = [&order] {
    wire::Update question;
    question.set_restores(true);
    RestoreProgress progress;
    return progress.ParseFromString(order(question)) && progress.is_empty();
  };
  order(raise_to_newest());
  order(step_of_a_change());
  EXPECT_TRUE(is_empty());
  order({});
  EXPECT_FALSE(is_empty());
}

}  // namespace
}  // namespace steward::state
