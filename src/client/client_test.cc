#include "client/client.h"

#include <gtest/gtest.h>

#include <vector>

#include "client/testing/client_fixture.h"

namespace steward::client {
namespace {

TEST_F(ClientTest, AfterASlowAnswerItRepeatsLaterAndStillAvoidsTheServer) {
  for (Sequence sequence = 1; sequence <= 2; ++sequence) {
    submit();
    const Send first = last_send();
    client_.timer_fired(armed(2s), out_);
    EXPECT_EQ(last_send().message.has_update(), sequence == 1);
    for (const ServerIndex from : {0U, 1U}) reply(from, update_of(first), sequence, "yes");
    if (sequence == 1) continue;
    submit();
    EXPECT_NE(last_send().to, first.to);
  }
  client_.timer_fired(armed(2s), out_);
  client_.timer_fired(armed(2s), out_);
  EXPECT_TRUE(out_.sends.empty());
  client_.timer_fired(armed(2s), out_);
  EXPECT_EQ(last_send().to.size(), 4U);
}

TEST_F(ClientTest, UpdatesThatWaitThroughOneOutageRaiseTheDelayOnce) {
  std::vector<wire::Update> updates;
  for (int i = 0; i < 3; ++i) {
    submit();
    updates.push_back(update_of(last_send()));
    for (int period = 0; period < 7; ++period) client_.timer_fired(armed(2s), out_);
  }
  for (const wire::Update& update : updates) {
    for (const ServerIndex from : {0U, 1U}) reply(from, update, 1, "yes");
  }
  submit();
  last_send();
  for (int period = 1; period <= 4; ++period) {
    client_.timer_fired(armed(2s), out_);
    EXPECT_EQ(out_.sends.size(), period == 4 ? 1U : 0U);
  }
}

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

TEST_F(ClientTest, SilenceMakesItAskAllWithDoublingPauses) {
  // A late read causes a probe. No further one follows, because its timer never fires.
  client_.query("read", 0, 2, kDeadline, out_);
  client_.timer_fired(armed(500ms), out_);
  submit();
  last_send();
  for (const Duration pause : {2s, 4s, 8s, 16s, 16s}) {
    for (Duration waited = 0s; waited < pause; waited += 2s) {
      EXPECT_TRUE(out_.sends.empty());
      client_.timer_fired(armed(2s), out_);
    }
    EXPECT_EQ(last_send().to.size(), 4U);
  }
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
  ASSERT_EQ(out_.sends.size(), 2U);
  EXPECT_EQ(out_.sends[0].to, std::vector<ServerIndex>{2});
  EXPECT_EQ(out_.sends[1].to, std::vector<ServerIndex>{2});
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
  EXPECT_EQ(second.message.update().update(), update.SerializeAsString());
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

class HeavyUpdate : public ClientTest {
 protected:
  HeavyUpdate() {
    client_.submit(Bytes(2'000'000, 'x'), 1, kDeadline, out_);
    sign_all();
    first_ = last_send();
  }
  // Who gets it again after a wait in which these were heard.
  std::vector<ServerIndex> after_hearing(const std::vector<ServerIndex>& servers,
                                         Duration wait = 2s) {
    for (const ServerIndex server : servers) query_reply(server, wire::kProbeIds, 0, "");
    out_.sends.clear();
    client_.timer_fired(armed(wait), out_);
    const bool sent = !out_.sends.empty() && out_.sends.back().message.has_update();
    return sent ? last_send().to : std::vector<ServerIndex>();
  }
  Send first_;
};

TEST_F(HeavyUpdate, GetsTimeForItsSizeAndThenOneMoreServer) {
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(after_hearing({0, 1, 2, 3}).empty());
  EXPECT_EQ(after_hearing({0, 1, 2, 3}), std::vector<ServerIndex>{2});
}

TEST_F(HeavyUpdate, DoesNotWaitForAServerThatAloneIsSilent) {
  EXPECT_TRUE(after_hearing({}).empty());
  EXPECT_EQ(after_hearing({0, 3}, 1s), std::vector<ServerIndex>{3});
}

TEST_F(HeavyUpdate, NoProbeCompetesWithItsCopy) {
  for (const ServerIndex server : {0U, 3U}) query_reply(server, wire::kProbeIds, 0, "");
  client_.timer_fired(armed(2s), out_);
  ASSERT_EQ(out_.sends.size(), 1U);
  EXPECT_TRUE(out_.sends[0].message.has_update());
}

TEST_F(HeavyUpdate, IsNotWaitedForIfItNeverLeft) {
  client_.not_sent(first_.update, first_.to[0]);
  EXPECT_EQ(after_hearing({}), std::vector<ServerIndex>{2});
}

TEST_F(HeavyUpdate, DoesNotReturnToAServerThatSpeaksAndDoesNotRead) {
  client_.not_sent(first_.update, first_.to[0]);
  EXPECT_EQ(after_hearing({0, 1, 2, 3}), std::vector<ServerIndex>{2});
}

TEST_F(HeavyUpdate, IsNotPassedBackAndForthByTwoThatComeAndGo) {
  client_.disconnected(1, out_);
  client_.connected(1, out_);
  client_.disconnected(2, out_);
  EXPECT_EQ(last_send().to, std::vector<ServerIndex>{3});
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
