#include "client/client.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "wire/sessions.h"

namespace steward::client {
namespace {

constexpr Duration kDeadline = 60s;
constexpr std::uint64_t kApart = 100;
constexpr std::uint64_t kTimeOfDay = 1'000'000;

class EchoSigner : public crypto::Signer {
 public:
  Bytes public_key() const override { return "key"; }
  Bytes sign(BytesView message) const override { return Bytes(message); }
};

// A client of one site of four servers, of which one may lie; signs and collects what comes out.
class ClientTest : public testing::Test {
 protected:
  explicit ClientTest(Thresholds thresholds = {2, 3}, std::uint32_t servers = 4,
                      const Bytes& origin = {})
      : servers_(servers), client_(options(thresholds, servers, origin)) {
    for (ServerIndex i = 0; i < servers_; ++i) client_.connected(i, out_);
  }

  static Options options(Thresholds thresholds, std::uint32_t servers, const Bytes& origin) {
    Options out;
    out.client = "key";
    out.trust = Trust({SiteTrust{servers, thresholds}});
    out.max_outstanding = 3;
    out.sessions_apart = kApart;
    out.origin = origin;
    if (!origin.empty()) out.first_session = kTimeOfDay;
    return out;
  }

  void sign_all() {
    while (!out_.to_sign.empty()) {
      SignRequest request = out_.to_sign.front();
      out_.to_sign.erase(out_.to_sign.begin());
      client_.update_signed(request.request, sign_update({}, signer_, request.update), out_);
    }
  }

  void submit(Token token = 1) {
    client_.submit("payload", token, kDeadline, out_);
    sign_all();
  }

  // What was last sent, and to whom.
  Send last_send() {
    EXPECT_FALSE(out_.sends.empty());
    const Send send = out_.sends.empty() ? Send{} : out_.sends.back();
    out_.sends.clear();
    return send;
  }

  static wire::Update update_of(const Send& send) {
    wire::Update update;
    EXPECT_TRUE(update.ParseFromString(send.message.update().update()));
    return update;
  }

  void reply(ServerIndex from, const wire::Update& update, Sequence sequence,
             const std::string& result, wire::Outcome outcome = wire::OUTCOME_EXECUTED) {
    wire::ClientMessage message;
    wire::Reply& r = *message.mutable_reply();
    r.set_client(update.client());
    r.set_session(update.session());
    r.set_timestamp(update.timestamp());
    r.set_sequence(sequence);
    r.set_result(result);
    r.set_outcome(outcome);
    r.set_origin(update.origin());
    client_.received(from, message, out_);
    sign_all();
  }

  void query_reply(ServerIndex from, std::uint64_t id, Sequence sequence,
                   const std::string& result) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(id);
    message.mutable_query_reply()->set_sequence(sequence);
    message.mutable_query_reply()->set_result(result);
    client_.received(from, message, out_);
  }

  // On the read that was last sent.
  void disagree() {
    const auto id = last_send().message.query().id();
    for (ServerIndex i = 0; i < servers_; ++i) query_reply(i, id, i + 1, std::to_string(i));
    client_.timer_fired(armed(50ms), out_);
    sign_all();
  }

  // The armed timer with this duration; clears the log of changes.
  TimerId armed(Duration after) {
    const auto found = std::find_if(out_.timers.rbegin(), out_.timers.rend(),
                                    [after](const auto& t) { return t.after == after; });
    EXPECT_NE(found, out_.timers.rend());
    const TimerId timer = found == out_.timers.rend() ? 0 : found->timer;
    out_.timers.clear();
    return timer;
  }

  const std::uint32_t servers_;
  EchoSigner signer_;
  Output out_;
  Client client_;
};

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
  client_.probe(out_);  // No further probe follows, because its timer never fires.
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
    for (const Send& send : out_.sends) EXPECT_EQ(update_of(send).session(), update_.session());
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
  // Who gets it again after a T0 in which these were heard.
  std::vector<ServerIndex> after_hearing(const std::vector<ServerIndex>& servers) {
    for (const ServerIndex server : servers) query_reply(server, wire::kProbeIds, 0, "");
    out_.sends.clear();
    client_.timer_fired(armed(2s), out_);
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
  EXPECT_EQ(after_hearing({0, 3}), std::vector<ServerIndex>{3});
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

// --- one of several processes with the key

class SharedKey : public ClientTest {
 protected:
  SharedKey() : ClientTest({2, 3}, 4, Bytes(wire::kOriginBytes, 'a')) { submit(); }

  // Server 0 lies, and 1 hangs.
  Send informed(std::uint64_t next_session, std::uint32_t rules, std::uint64_t lie = ~0ULL) {
    wire::ClientMessage message;
    wire::QueryReply& r = *message.mutable_query_reply();
    r.set_id(last_send().message.query().id());
    r.set_rules(rules);
    for (const ServerIndex server : {0U, 2U, 3U}) {
      EXPECT_TRUE(out_.to_sign.empty());
      r.set_next_session(server == 0 ? lie : next_session);
      client_.received(server, message, out_);
    }
    sign_all();
    return last_send();
  }
};

TEST_F(SharedKey, BeginsWhereCorrectServersSayWithOneThatAnswers) {
  const Send send = informed(9, 3);
  EXPECT_EQ(update_of(send).session(), 9 + kApart);
  EXPECT_EQ(send.to, std::vector<ServerIndex>{2});
}

TEST_F(SharedKey, GoesByTheClockUnderOlderRules) {
  EXPECT_EQ(update_of(informed(9, 2)).session(), kTimeOfDay);
}

TEST_F(SharedKey, GoesByTheClockWhenNobodySays) {
  for (int i = 0; i < 4; ++i) client_.timer_fired(armed(500ms), out_);
  sign_all();
  EXPECT_EQ(update_of(last_send()).session(), kTimeOfDay);
}

TEST_F(SharedKey, DoesNotGoByAClockThatIsBehind) {
  EXPECT_EQ(update_of(informed(2 * kTimeOfDay, 2, 0)).session(), 2 * kTimeOfDay + kApart);
}

TEST_F(SharedKey, DoesNotTakeAnothersResult) {
  const Send send = informed(9, 3);
  wire::Update others = update_of(send);
  others.set_origin(Bytes(wire::kOriginBytes, 'b'));
  reply(send.to[0], others, 0, "", wire::OUTCOME_SESSION_TAKEN);
  EXPECT_EQ(last_send().to.size(), 4U) << "at once";
  for (const ServerIndex server : {0U, 3U}) reply(server, others, 1, "the other's");
  EXPECT_TRUE(out_.completions.empty());
  EXPECT_GT(update_of(last_send()).session(), others.session());
}

TEST_F(SharedKey, DoesNotRepeatAWriteWhoseResultIsGone) {
  const wire::Update update = update_of(informed(9, 3));
  for (const ServerIndex server : {0U, 3U}) reply(server, update, 1, "", wire::OUTCOME_RESULT_GONE);
  client_.timer_fired(armed(2s), out_);
  EXPECT_EQ(update_of(last_send()).session(), update.session());
  client_.timer_fired(armed(2s), out_);
  EXPECT_TRUE(out_.sends.empty());
  EXPECT_TRUE(out_.completions.at(0).result.error().message.starts_with("it was executed"));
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
