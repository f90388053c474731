// A client moves to another session if the servers have forgotten its own, or if another process
// with the same key has taken it.
#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "client/testing/client_fixture.h"

namespace steward::client {
namespace {

// --- sessions that the servers have forgotten

class ForgottenSession : public ClientTest {
 protected:
  // An answer from the state at 5; then an update in the same session.
  ForgottenSession() {
    submit();
    const wire::Update first = update_of(last_send());
    reply(0, first, 5, "");
    reply(1, first, 5, "");
    out_ = {};
    submit();
    update_ = update_of(last_send());
  }

  void forgotten(ServerIndex from, std::optional<Sequence> by, std::uint64_t next_session = 2) {
    wire::ClientMessage message;
    wire::Reply& r = *message.mutable_reply();
    r.set_client(update_.client());
    r.set_session(update_.session());
    r.set_timestamp(update_.timestamp());
    r.set_outcome(wire::OUTCOME_SESSION_EXPIRED);
    r.set_next_session(next_session);
    if (by) r.set_executed_by(*by);
    client_.received(from, message, out_);
    sign_all();
  }
  void expect_no_other_session() {
    for (const Send& send : out_.sends) {
      EXPECT_EQ(send.message.inquiry().updates().at(0).session(), update_.session());
    }
  }
  void expect_unknown() {
    ASSERT_EQ(out_.completions.size(), 1U);
    EXPECT_EQ(out_.completions[0].result.error().code, ErrorCode::kUnknown);
  }

  wire::Update update_;
};

TEST_F(ForgottenSession, WithoutItsUpdateIsReplaced) {
  forgotten(0, 5);
  forgotten(0, 5);
  EXPECT_TRUE(out_.sends.empty()) << "one server is not two";
  forgotten(1, 3);
  EXPECT_TRUE(out_.completions.empty());
  const wire::Update again = update_of(last_send());
  EXPECT_GT(again.session(), update_.session());
  EXPECT_EQ(again.payload(), "payload");
  reply(2, again, 6, "done");
  reply(1, again, 6, "done");
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "done");
  EXPECT_EQ(client_.sessions(), 1U);
}

TEST_F(ForgottenSession, LeapsFurtherEachTimeIfAFaultyServerHidesTheFreeIdentifiers) {
  for (std::uint64_t step = 1; step <= std::uint64_t{1} << 32; step *= 4) {
    forgotten(3, 0, 0);
    forgotten(0, 0, std::uint64_t{1} << 33);
    const std::uint64_t before = std::exchange(update_, update_of(last_send())).session();
    ASSERT_EQ(update_.session(), before + step);
  }
}

// Servers can order one copy twice: the first is executed, the second finds the session gone.
TEST_F(ForgottenSession, AfterwardsDoesNotUndoAnAnswer) {
  for (const ServerIndex server : {0U, 1U}) {
    if (server == 1) forgotten(server, 6);  // its first answer was lost, and comes again
    reply(server, update_, 6, "done");
    forgotten(server, 6);
  }
  expect_no_other_session();
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "done");
  EXPECT_EQ(client_.lies(), std::vector<std::uint64_t>(4, 0));
}

TEST_F(ForgottenSession, PerhapsSinceItsUpdateWasExecutedLeavesTheOutcomeUnknown) {
  for (const ServerIndex server : {0U, 1U, 2U}) forgotten(server, 6);
  EXPECT_TRUE(out_.completions.empty()) << "somebody may still tell";
  client_.timer_fired(armed(2s), out_);
  expect_no_other_session();
  expect_unknown();
}

TEST_F(ForgottenSession, ByServersThatCannotSayWhenLeavesTheOutcomeUnknown) {
  for (const ServerIndex server : {0U, 1U, 2U}) forgotten(server, std::nullopt);
  client_.timer_fired(armed(2s), out_);
  expect_unknown();
}

// It changes nothing, so it does not matter whether it was.
TEST_F(ForgottenSession, PerhapsSinceAReadWasExecutedIsReplaced) {
  client_.query("q", 0, 2, kDeadline, out_);
  for (int attempt = 0; attempt < 2; ++attempt) disagree();
  update_ = update_of(last_send());
  for (const ServerIndex server : {0U, 1U}) forgotten(server, 6);
  EXPECT_TRUE(out_.completions.empty());
  const wire::Update again = update_of(last_send());
  EXPECT_GT(again.session(), update_.session());
  EXPECT_EQ(again.payload(), "q");
}

// Another process with the same key is ahead: without a leap each new session would be refused.
TEST_F(ForgottenSession, IsFollowedByOneThatCanBeOpened) {
  forgotten(3, 4, 1'000'000'000);  // a liar
  forgotten(0, 4, 5000);
  EXPECT_EQ(update_of(last_send()).session(), 5000 + kApart);
}

// --- one of several processes with the key

class SharedKey : public ClientTest {
 protected:
  SharedKey() : ClientTest({2, 3}, 4, Bytes(wire::kOriginBytes, 'a')) { submit(); }

  // Server 0 lies, and 1 hangs.
  Send informed(std::uint64_t next_session) {
    wire::ClientMessage message;
    wire::QueryReply& r = *message.mutable_query_reply();
    r.set_id(last_send().message.query().id());
    for (const ServerIndex server : {0U, 2U, 3U}) {
      EXPECT_TRUE(out_.to_sign.empty());
      r.set_next_session(server == 0 ? ~0ULL : next_session);
      client_.received(server, message, out_);
    }
    sign_all();
    return last_send();
  }
};

TEST_F(SharedKey, BeginsWhereCorrectServersSayWithOneThatAnswers) {
  const Send send = informed(9);
  EXPECT_EQ(update_of(send).session(), 9 + kApart);
  EXPECT_EQ(send.to, std::vector<ServerIndex>{2});
}

TEST_F(SharedKey, WaitsUntilACorrectServerHasSaidWhereToBegin) {
  const std::uint64_t probe = last_send().message.query().id();
  const auto says_next = [&](ServerIndex server, std::uint64_t next_session) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(probe);
    message.mutable_query_reply()->set_next_session(next_session);
    client_.received(server, message, out_);
  };
  says_next(0, ~0ULL);
  for (int i = 0; i < 8; ++i) client_.timer_fired(armed(500ms), out_);
  ASSERT_TRUE(out_.to_sign.empty());
  says_next(2, 9);
  for (int i = 0; i < 4; ++i) client_.timer_fired(armed(500ms), out_);
  sign_all();
  EXPECT_EQ(update_of(last_send()).session(), 9 + kApart);
}

TEST_F(SharedKey, DoesNotTakeAnothersResult) {
  const Send send = informed(9);
  wire::Update others = update_of(send);
  others.set_origin(Bytes(wire::kOriginBytes, 'b'));
  reply(send.to[0], others, 0, "", wire::OUTCOME_SESSION_TAKEN);
  EXPECT_EQ(std::exchange(out_.sends, {}).size(), 3U) << "It asks the others at once.";
  for (const ServerIndex server : {0U, 3U}) reply(server, others, 1, "the other's");
  EXPECT_TRUE(out_.completions.empty());
  EXPECT_GT(update_of(last_send()).session(), others.session());
}

TEST_F(SharedKey, LeapsFurtherAfterEachLostSession) {
  wire::Update lost = update_of(informed(9));
  for (const std::uint64_t step : {1U, 4U, 16U}) {
    lost.set_origin(Bytes(wire::kOriginBytes, 'b'));
    for (const ServerIndex server : {0U, 3U}) reply(server, lost, 1, "the other's");
    const std::uint64_t before = std::exchange(lost, update_of(last_send())).session();
    EXPECT_EQ(lost.session(), before + step);
  }
}

TEST_F(SharedKey, DoesNotRepeatAWriteWhoseResultIsGone) {
  const wire::Update update = update_of(informed(9));
  for (const ServerIndex server : {0U, 3U}) reply(server, update, 1, "", wire::OUTCOME_RESULT_GONE);
  client_.timer_fired(armed(2s), out_);
  EXPECT_EQ(last_send().message.inquiry().updates().at(0).session(), update.session());
  client_.timer_fired(armed(2s), out_);
  EXPECT_TRUE(out_.sends.empty());
  EXPECT_TRUE(out_.completions.at(0).result.error().message.starts_with("it was executed"));
}

TEST_F(ClientTest, OnlyAnOrderedReadSaysThatItIsOne) {
  submit(1);
  EXPECT_FALSE(update_of(last_send()).is_read());
  client_.order_read("get", 2, kDeadline, out_);
  sign_all();
  EXPECT_TRUE(update_of(last_send()).is_read());
  client_.query_linearizable("get", 0, 3, kDeadline, out_);
  sign_all();
  EXPECT_TRUE(update_of(last_send()).is_read());
}

// New sessions would push those of writes out of the client table.
TEST_F(ClientTest, AReadWhoseResultIsGoneIsRepeatedInItsSession) {
  client_.order_read("get", 1, kDeadline, out_);
  sign_all();
  const wire::Update first = update_of(last_send());
  reply(0, first, 1, "", wire::OUTCOME_RESULT_GONE);
  EXPECT_TRUE(out_.sends.empty()) << "one server may be wrong";
  reply(3, first, 1, "", wire::OUTCOME_RESULT_GONE);
  const wire::Update second = update_of(last_send());
  EXPECT_EQ(second.session(), first.session());
  EXPECT_EQ(second.timestamp(), 2U);
  reply(1, first, 1, "old");
  for (const ServerIndex server : {0U, 3U}) reply(server, second, 2, "new");
  EXPECT_EQ(*out_.completions.at(0).result, "new");
  EXPECT_EQ(client_.lies(), (std::vector<std::uint64_t>{0, 0, 0, 0}));
}

}  // namespace
}  // namespace steward::client
