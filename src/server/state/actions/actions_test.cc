// The open actions, their log and approved restores, as the execution uses them.
#include <gtest/gtest.h>

#include <ranges>

#include "server/state/backup/snapshot_holder.h"
#include "server/state/testing/joint_state.h"
#include "wire/claimed_result.h"

namespace steward::state {
namespace {

using testing::JointState;

class ActionsTest : public ::testing::Test {
 protected:
  wire::Action setting(BytesView value) {
    return state_.action_with(state_.request({"SET", "door", value}, true));
  }
  wire::LogPage log_page(std::uint64_t number = 0) {
    wire::ActionStep step;
    step.set_reads_log(number);
    return state_.act("auditor", step).log();
  }
  wire::RestoreProgress restore_as(const std::string& name, const wire::RestoreStep& step) {
    wire::RestoreProgress progress;
    progress.ParseFromString(state_.order(step.SerializeAsString(), true, JointState::key(name)));
    return progress;
  }
  Bytes claim_of(const std::string& name, std::initializer_list<BytesView> words,
                 kv::Request request = {}) {
    kv::Command& command = *request.add_commands();
    for (const BytesView word : words) command.add_args(Bytes(word));
    wire::Update update;
    update.set_is_read(true);
    update.set_nonce("n");
    update.set_payload(request.SerializeAsString());
    return Bytes(
        wire::ClaimedResult::decode(state_.order(update, JointState::key(name))).value().claim);
  }

  JointState state_{true};
};

TEST_F(ActionsTest, OneOperatorCountsOnce) {
  const wire::Action action = setting("open");
  EXPECT_FALSE(state_.approve("thief", action).has_result());
  EXPECT_FALSE(state_.approve("thief", action).has_result());
  EXPECT_EQ(state_.approve("auditor", action).refusal(), "only operators approve actions");
  wire::ActionStep borrowed = state_.approval("ann", action);
  borrowed.set_turn(state_.act("thief").turn());
  EXPECT_EQ(state_.act("thief", borrowed).refusal(), "an operator can only send its own signature");
  EXPECT_EQ(state_.get("door"), "");
  EXPECT_TRUE(state_.approve("ann", action).has_result());
  EXPECT_EQ(state_.get("door"), "open");
}

TEST_F(ActionsTest, AWithdrawnApprovalThatArrivesLateDoesNotCount) {
  const wire::Action action = setting("open");
  const wire::ActionStep late = state_.approval("ann", action);
  wire::ActionStep withdrawal;
  withdrawal.set_withdraws(true);
  state_.act("ann", withdrawal);
  state_.approve("thief", action);
  EXPECT_NE(state_.act("ann", late).refusal(), "");
  EXPECT_EQ(state_.get("door"), "");
}

TEST_F(ActionsTest, ADecisionEndsAllOthersAndCannotBeReplayed) {
  const wire::Action large = setting(Bytes(1 << 20, 'x'));
  const wire::Action honest = setting("closed");
  state_.approve("thief", large);
  EXPECT_EQ(state_.decide(honest).open_size(), 0);
  EXPECT_NE(state_.approve("thief", large).refusal(), "");
  EXPECT_FALSE(state_.decide(honest).has_result());
  wire::Action of_other_epoch = setting("open");
  of_other_epoch.set_epoch_id("another");
  EXPECT_FALSE(state_.decide(of_other_epoch).has_result());
  EXPECT_EQ(state_.get("door"), "closed");
}

TEST_F(ActionsTest, TheLogHasTheSignaturesAndTheErrorButNoProposal) {
  state_.approve("thief", setting("open"));
  const wire::Action failing = state_.action_with(state_.request({"EVAL", "return 1", "0"}, true));
  state_.decide(failing);
  const wire::LogPage page = log_page();
  ASSERT_EQ(page.entries_size(), 1);
  const wire::LogEntry& entry = page.entries(0);
  EXPECT_EQ(entry.content(), failing.SerializeAsString());
  EXPECT_NE(entry.failure(), "");
  const crypto::KeyDirectory& keys = *state_.execution.keys();
  ASSERT_EQ(entry.signatures_size(), 2);
  for (const wire::KeySignature& one : entry.signatures()) {
    EXPECT_TRUE(keys.signatures->verify(
        one.key(), wire::logged_statement(wire::domain_of(keys, 0), entry), one.signature()));
  }
  wire::ActionStep reading;
  reading.set_reads_log(1);
  EXPECT_FALSE(state_.act("gateway", reading).has_log());
}

TEST_F(ActionsTest, TheLogFillsPagesAndKeepsOnlyTheDigestOfALargeAction) {
  for (int i = 0; i < 4; ++i) state_.decide(setting(Bytes(20'000, 'x')));
  const wire::Action large = setting(Bytes(limits::kMaxLoggedBytes, 'x'));
  state_.decide(large);
  EXPECT_EQ(log_page(2).entries(0).number(), 3U);
  const wire::LogPage last = log_page();
  EXPECT_EQ(last.number(), 3U);
  EXPECT_EQ(last.entries(0).content(), "");
  EXPECT_EQ(last.entries(0).digest(), crypto::sha256(large.SerializeAsString()).view());
}

TEST_F(ActionsTest, AServerThatLoadsThePagesGoesOnAlike) {
  state_.decide(setting("closed"));
  const wire::Action action = setting("open");
  state_.approve("ann", action);
  const wire::ActionStep second = state_.approval("bob", action);
  PageSet pages(state_.pages.forest());
  Execution copy(state_.make_service(), pages, JointState::joint_keys());
  const Pages before = pages.pages();
  pages.replace(state_.execution.pages().shared());
  ASSERT_TRUE(copy.pages().load(&before));
  wire::Update update;
  update.set_approves(true);
  update.set_payload(second.SerializeAsString());
  copy.execute(copy.executed() + 1,
               wire::make_batch({state_.next_item(update, JointState::key("bob"))}));
  EXPECT_TRUE(state_.act("bob", second).has_result());
  EXPECT_EQ(copy.digest(), state_.execution.digest());
}

TEST_F(ActionsTest, AnApproverCanNeitherAlterNorStopARestore) {
  testing::KvState old(1, true);
  for (const char* key : {"a", "b", "door"}) old.set(key, Bytes(4000, 'x'));
  auto steps = old.steps();
  ASSERT_GT(steps.size(), 2U);
  wire::RestoreStep first;
  for (wire::RestoreStep& step : steps | std::views::reverse) {
    step.set_link(first.link());
    first.set_link(link_to(digest_of_step(step), step.link()));
  }
  EXPECT_NE(restore_as("ann", steps.front()).error(), "");
  wire::Action action = state_.action_with("");
  action.set_restore(first.SerializeAsString());
  state_.approve("ann", action);
  ASSERT_TRUE(state_.approve("thief", action).has_result());
  wire::RestoreStep cancellation;
  cancellation.set_cancels(true);
  for (const wire::RestoreStep& step : steps) {
    wire::RestoreStep forged = step;
    forged.add_records()->set_name("forged");
    EXPECT_NE(restore_as("thief", forged).error(), "");
    EXPECT_NE(restore_as("thief", cancellation).error(), "");
    EXPECT_NE(restore_as("auditor", step).error(), "");
    EXPECT_EQ(restore_as("bob", step).error(), "");
    EXPECT_EQ(restore_as("thief", steps.front()).error(), "");
  }
  EXPECT_EQ(state_.get("door"), Bytes(4000, 'x'));
}

TEST_F(ActionsTest, AKeysQuestionsAndWorkAreBoundedButCannotSpoilAnAction) {
  const wire::Action large = setting(Bytes(1 << 20, 'x'));
  const wire::Action search = state_.action_with(state_.request({"KEYS", "*"}, true));
  state_.approve("bob", large);
  state_.approve("ann", search);
  wire::ActionStep question;
  question.set_shows(crypto::sha256(large.SerializeAsString()).str());
  kv::Request rules;
  rules.set_rules_order("");
  const wire::ActionStep approval = state_.approval("thief", search);
  std::vector<Bytes> items;
  for (std::uint64_t i = 0; i <= 120; ++i) {
    wire::Update update;
    update.set_client(JointState::key("thief"));
    update.set_session(1000);
    update.set_timestamp(i + 1);
    update.set_approves(i % 2 == 0);
    update.set_payload(i % 2 == 1 ? rules.SerializeAsString()
                                  : (i < 120 ? question : approval).SerializeAsString());
    wire::SignedUpdate outer;
    outer.set_update(update.SerializeAsString());
    items.push_back(outer.SerializeAsString());
  }
  state_.execution.execute(state_.execution.executed() + 1, wire::make_batch(items));
  std::size_t bytes = 0;
  for (const wire::Reply& reply : state_.execution.take_replies()) bytes += reply.result().size();
  EXPECT_LT(bytes, 2 * limits::kMaxUpdateBytes);
  ASSERT_EQ(log_page().entries_size(), 1);
  EXPECT_EQ(log_page().entries(0).failure(), "");
}

TEST_F(ActionsTest, NoKeyPushesOutTheRecordOfAnothersSnapshot) {
  wire::RestoreStep note;
  note.set_notes_history(true);
  wire::RestoreStep question;
  question.set_history(restore_as("auditor", note).history());
  for (int i = 0; i < 1100; ++i) restore_as("thief", note);
  EXPECT_EQ(restore_as("ann", question).history(), question.history());
  const auto time_after = [&](const char* name) {
    question.set_taken_ms(7);
    return restore_as(name, question).snapshot_ms();
  };
  EXPECT_EQ(time_after("thief"), 0U);
  EXPECT_EQ(time_after("auditor"), 7U);
}

TEST_F(ActionsTest, AnOperatorTakesASnapshotOnlyWithConsent) {
  step::Outbox box({0, 0}, 4);
  SnapshotHolder holder(state_.execution, box);
  const auto is_answered = [&](const char* name, const Bytes& consents_to = {}) {
    wire::SnapshotRequest request;
    request.set_client(JointState::key(name));
    request.set_consents_to(consents_to);
    holder.on_request(1, request);
    holder.finish_step();
    return !std::exchange(box.output().to_clients, {}).empty();
  };
  EXPECT_TRUE(is_answered("auditor"));
  is_answered("ann", JointState::key("ann"));
  EXPECT_FALSE(is_answered("ann"));
  is_answered("bob", JointState::key("ann"));
  EXPECT_TRUE(is_answered("ann"));
  EXPECT_FALSE(is_answered("bob"));
  for (std::uint32_t tick = 0; tick <= SnapshotHolder::kTicksOfConsent; ++tick) holder.on_timer();
  EXPECT_FALSE(is_answered("ann"));
}

TEST_F(ActionsTest, ARequestWhoseOtherFieldsCouldChangeTheReplyHasNoClaim) {
  EXPECT_NE(claim_of("gateway", {"TTL", "door"}), "");
  kv::Request late;
  late.set_client_time_ms(1);
  EXPECT_EQ(claim_of("gateway", {"TTL", "door"}, late), "");
  kv::Request asks_more;
  asks_more.set_wants_memory(true);
  EXPECT_EQ(claim_of("thief", {"exists", ""}, asks_more), "");
}

TEST_F(ActionsTest, OnlyAPermittedReadHasAClaim) {
  state_.decide(setting("closed"));
  EXPECT_EQ(claim_of("auditor", {"GET", "door"}),
            "*4\r\n$1\r\nn\r\n:0\r\n*2\r\n$3\r\nGET\r\n$4\r\ndoor\r\n$6\r\nclosed\r\n");
  EXPECT_EQ(claim_of("thief", {"GET", "door"}), "");
  EXPECT_EQ(claim_of("gateway", {"KEYS", "*"}), "");
  EXPECT_EQ(claim_of("gateway", {"SET", "door", "open"}), "");
  EXPECT_EQ(state_.get("door"), "closed");
}

}  // namespace
}  // namespace steward::state
