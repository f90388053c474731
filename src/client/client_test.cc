#include "client/client.h"

#include <gtest/gtest.h>

#include <vector>

#include "client/testing/client_fixture.h"

namespace steward::client {
namespace {

TEST_F(ClientTest, SendsASignedUpdateToOneServerAndBelievesTwo) {
  submit(42);
  const Send send = last_send();
  EXPECT_EQ(send.to.size(), 1U);
  const wire::Update update = update_of(send);
  EXPECT_EQ(update.timestamp(), 1U);
  EXPECT_EQ(update.payload(), "payload");
  EXPECT_EQ(send.message.update().signature(),
            wire::client_statement({}, send.message.update().update()));
  reply(0, update, 7, "yes");
  reply(0, update, 7, "yes");
  EXPECT_TRUE(out_.completions.empty()) << "one server is not two";
  reply(3, update, 7, "yes");
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(out_.completions[0].token, 42U);
  EXPECT_EQ(*out_.completions[0].result, "yes");
  EXPECT_EQ(out_.completions[0].sequence, 7U);
  EXPECT_EQ(client_.outstanding(), 0U);
}

TEST_F(ClientTest, ALiarIsOutvotedAndCountedAlsoWhenLate) {
  submit();
  const wire::Update update = update_of(last_send());
  reply(1, update, 7, "wrong");
  reply(0, update, 7, "right");
  EXPECT_TRUE(out_.completions.empty());
  reply(2, update, 7, "right");
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "right");
  reply(3, update, 8, "right");
  EXPECT_EQ(client_.lies(), (std::vector<std::uint64_t>{0, 1, 0, 1}));
}

TEST_F(ClientTest, ASessionIsUsedAgainWithTheNextTimestamp) {
  submit();
  const wire::Update first = update_of(last_send());
  reply(0, first, 1, "");
  reply(1, first, 1, "");
  submit();
  const wire::Update second = update_of(last_send());
  EXPECT_EQ(second.session(), first.session());
  EXPECT_EQ(second.timestamp(), 2U);
  submit();
  EXPECT_GT(update_of(last_send()).session(), first.session());
}

TEST_F(ClientTest, AnUnansweredUpdateGivesItsSessionUp) {
  submit(9);
  const wire::Update lost = update_of(last_send());
  client_.timer_fired(armed(kDeadline), out_);
  ASSERT_EQ(out_.completions.size(), 1U);
  ASSERT_FALSE(out_.completions[0].result);
  EXPECT_EQ(out_.completions[0].result.error().code, ErrorCode::kUnknown);
  reply(0, lost, 1, "");
  reply(1, lost, 1, "");
  EXPECT_EQ(out_.completions.size(), 1U);
  submit();
  const wire::Update next = update_of(last_send());
  EXPECT_GT(next.session(), lost.session());
  EXPECT_EQ(next.timestamp(), 1U);
}

TEST_F(ClientTest, ALostConnectionMovesItsUpdateToAnotherServerAtOnce) {
  submit();
  const Send first = last_send();
  client_.disconnected(first.to[0], out_);
  const Send second = last_send();
  ASSERT_EQ(second.to.size(), 1U);
  EXPECT_NE(second.to[0], first.to[0]);
}

TEST_F(ClientTest, WhatChangedNothingIsUnavailable) {
  for (ServerIndex i = 0; i < 4; ++i) client_.disconnected(i, out_);
  submit();
  client_.timer_fired(armed(kDeadline), out_);
  client_.connected(0, out_);
  client_.query("q", 0, 2, kDeadline, out_);
  const TimerId deadline = armed(kDeadline);
  for (int attempt = 0; attempt < 2; ++attempt) disagree();
  EXPECT_EQ(update_of(last_send()).payload(), "q");
  client_.timer_fired(deadline, out_);
  ASSERT_EQ(out_.completions.size(), 2U);
  for (const Completion& one : out_.completions) {
    EXPECT_EQ(one.result.error().code, ErrorCode::kUnavailable);
  }
}

TEST_F(ClientTest, WaitsForAServerWhenThereIsNone) {
  for (ServerIndex i = 0; i < 4; ++i) client_.disconnected(i, out_);
  submit();
  client_.query("q", 0, 2, kDeadline, out_);
  EXPECT_TRUE(out_.sends.empty());
  client_.connected(2, out_);
  ASSERT_EQ(out_.sends.size(), 3U);
  for (const Send& send : out_.sends) EXPECT_EQ(send.to, std::vector<ServerIndex>{2});
  EXPECT_TRUE(out_.sends[1].message.has_update());
  EXPECT_TRUE(out_.sends[2].message.has_query());
}

// Servers answer those who are connected when they execute it, so whoever comes later is asked.
TEST_F(ClientTest, AServerThatIsConnectedLaterIsAskedForItsAnswerAtOnce) {
  for (ServerIndex i = 0; i < 4; ++i) client_.disconnected(i, out_);
  submit();
  client_.connected(2, out_);
  const wire::Update update = update_of(last_send());
  client_.connected(0, out_);
  const Send second = last_send();
  EXPECT_EQ(second.to, (std::vector<ServerIndex>{0}));
  EXPECT_EQ(second.message.inquiry().updates(0).session(), update.session());
}

TEST_F(ClientTest, RefusesMoreThanItsLimit) {
  for (Token token = 1; token <= 4; ++token) submit(token);
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(out_.completions[0].token, 4U);
  EXPECT_FALSE(out_.completions[0].result);
}

TEST_F(ClientTest, AReadGoesToAllAndNeedsTwoThatAgree) {
  client_.query("get", 3, 5, kDeadline, out_);
  const Send send = last_send();
  EXPECT_EQ(send.to.size(), 4U);
  EXPECT_EQ(send.message.query().min_sequence(), 3U);
  const auto id = send.message.query().id();
  query_reply(0, id, 4, "lie");
  query_reply(1, id, 4, "v");
  query_reply(2, id, 2, "v");
  EXPECT_TRUE(out_.completions.empty());
  query_reply(3, id, 4, "v");
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "v");
  EXPECT_EQ(out_.completions[0].sequence, 4U);
  EXPECT_EQ(client_.lies(), (std::vector<std::uint64_t>{1, 0, 0, 0}));
}

TEST_F(ClientTest, AReadThatNobodyAgreesOnTwiceIsOrdered) {
  client_.query("get", 0, 5, kDeadline, out_);
  const auto first = last_send().message.query().id();
  for (ServerIndex i = 0; i < 4; ++i) query_reply(i, first, i + 1, "v" + std::to_string(i));
  client_.timer_fired(armed(50ms), out_);
  const auto second = out_.sends.back().message.query().id();
  EXPECT_NE(second, first);
  query_reply(0, first, 9, "late");
  query_reply(1, first, 9, "late");
  EXPECT_TRUE(out_.completions.empty()) << "answers to the first attempt";
  disagree();
  const wire::Update update = update_of(last_send());
  EXPECT_EQ(update.payload(), "get");
  reply(0, update, 12, "v");
  reply(1, update, 12, "v");
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "v");
  EXPECT_EQ(client_.lies(), (std::vector<std::uint64_t>{0, 0, 0, 0}));
}

TEST_F(ClientTest, IgnoresWhatItDidNotAskFor) {
  wire::Update other;
  other.set_client("key");
  other.set_session(99);
  other.set_timestamp(1);
  reply(0, other, 1, "");
  query_reply(0, 12345, 1, "");
  reply(17, other, 1, "");
  client_.timer_fired(77, out_);
  EXPECT_TRUE(out_.completions.empty());
  EXPECT_TRUE(out_.sends.empty());
}

// Only a Byzantine site answers a write that has a window without agreed time.
TEST_F(ClientTest, AnAnswerThatMakesNoSenseLeavesTheSessionUsable) {
  Options with_windows = options({2, 3}, servers_, {});
  with_windows.margin = 3s;
  client_ = Client(with_windows);
  for (ServerIndex server = 0; server < servers_; ++server) client_.connected(server, out_);
  for (const std::uint64_t timestamp : {1U, 2U}) {
    submit();
    const wire::Update update = update_of(last_send());
    EXPECT_EQ(update.timestamp(), timestamp);
    for (const ServerIndex server : {0U, 1U}) reply(server, update, timestamp, "x");
    ASSERT_EQ(out_.completions.size(), timestamp);
    EXPECT_EQ(out_.completions.back().result.error().code, ErrorCode::kUnknown);
  }
}

// --- what is slow is not multiplied

TEST_F(ClientTest, AReadIsRepeatedOnlyWhenServersHavePassedItOver) {
  client_.query("get", 0, 5, kDeadline, out_);
  query_reply(0, last_send().message.query().id(), 1, "lie");
  for (int i = 0; i < 50; ++i) client_.timer_fired(armed(500ms), out_);
  EXPECT_TRUE(out_.to_sign.empty());
  for (const Send& send : out_.sends) ASSERT_TRUE(wire::is_probe(send.message.query()));
  const auto probe = last_send().message.query().id();
  for (const ServerIndex server : {1U, 2U}) query_reply(server, probe, 1, "");
  client_.timer_fired(armed(500ms), out_);
  EXPECT_EQ(last_send().message.query().payload(), "get");
}

TEST_F(ClientTest, AServerThatFailedIsAvoidedUntilHalfOfAllHaveSince) {
  for (const ServerIndex expected : {1U, 2U, 3U, 1U, 2U}) {
    submit();
    const Send send = last_send();
    EXPECT_EQ(send.to, std::vector<ServerIndex>{expected});
    client_.timer_fired(armed(2s), out_);
    for (ServerIndex i = 0; i < 4; ++i) reply(i, update_of(send), 1, "");
  }
}

class CrashClientTest : public ClientTest {
 protected:
  CrashClientTest() : ClientTest({1, 2}, 3) {}
};

TEST_F(CrashClientTest, OneAnswerDoes) {
  submit(1);
  reply(2, update_of(last_send()), 3, "x");
  ASSERT_EQ(out_.completions.size(), 1U);
  client_.query("get", 3, 2, kDeadline, out_);
  query_reply(0, last_send().message.query().id(), 3, "x");
  ASSERT_EQ(out_.completions.size(), 2U);
}

}  // namespace
}  // namespace steward::client
