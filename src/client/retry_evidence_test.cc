// Tests when a client cuts its back-off short, on a clock of its own.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <utility>

#include "client/client.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Four servers, of which one may be Byzantine. They answer probes late, and no update by
// themselves.
class BackedOffClient : public testing::Test {
 protected:
  static constexpr Duration kT0 = 2s;
  static constexpr std::size_t kSmall = 10;
  static constexpr std::size_t kLarge = 2'000'000;

  BackedOffClient() { connect(); }

  static Options options() {
    Options options;
    options.client = "key";
    options.trust = Trust({SiteTrust{4, {2, 3}}});
    return options;
  }
  void connect() {
    for (ServerIndex server = 0; server < 4; ++server) client_.connected(server, out_);
    carry_out();
  }

  wire::Update submit(std::size_t bytes) {
    client_.submit(Bytes(bytes, 'x'), 1, 10'000s, out_);
    wire::Update update;
    EXPECT_TRUE(update.ParseFromString(out_.to_sign.back().update));
    client_.update_signed(out_.to_sign.back().request, {}, out_);
    carry_out();
    return update;
  }
  // Submits the first update, and returns as it begins a pause of 8 T0.
  void back_off(std::size_t bytes) {
    first_ = submit(bytes);
    copies_during(bytes == kLarge ? 4 * kT0 : 7 * kT0);
  }

  void reply(ServerIndex from, const wire::Update& update,
             wire::Outcome outcome = wire::OUTCOME_EXECUTED, bool never_executed = false) {
    wire::ClientMessage message;
    wire::Reply& reply = *message.mutable_reply();
    reply.set_client("key");
    reply.set_session(update.session());
    reply.set_timestamp(update.timestamp());
    reply.set_outcome(outcome);
    if (never_executed) reply.set_executed_by(0);
    client_.received(from, message, out_);
    carry_out();
  }
  void refuse(ServerIndex from) { reply(from, first_, wire::OUTCOME_SESSION_EXPIRED); }
  void complete_another(std::size_t bytes, Duration after = 0s) {
    const wire::Update update = submit(bytes);
    pass(after);
    for (const ServerIndex from : {0U, 1U}) reply(from, update);
  }

  void carry_out() {
    for (const TimerChange& change : std::exchange(out_.timers, {})) {
      timers_.erase(change.timer);
      if (change.after) timers_[change.timer] = now_ + *change.after;
    }
    for (const Send& send : std::exchange(out_.sends, {})) {
      if (send.update != 0) ++updates_sent_;
      if (send.message.has_query()) last_probe_ = send.message.query().id();
      if (send.update == 1) copies_.insert(copies_.end(), send.to.begin(), send.to.end());
    }
  }
  void pass(Duration time) {
    const Duration end = now_ + time;
    wire::ClientMessage standing;
    while (!timers_.empty()) {
      const auto [timer, due] =
          *std::ranges::min_element(timers_, {}, [](const auto& one) { return one.second; });
      if (due > end) break;
      now_ = due;
      timers_.erase(timer);
      for (ServerIndex server = 0; server < 4; ++server) {
        standing.mutable_query_reply()->set_id(server < prompt_ ? last_probe_ : wire::kProbeIds);
        client_.received(server, standing, out_);
      }
      client_.timer_fired(timer, out_);
      carry_out();
    }
    now_ = end;
  }
  // Returns the receivers of the first update since the last call.
  ServerList copies_during(Duration time) {
    pass(time);
    return std::exchange(copies_, {});
  }
  void expect_unknown() {
    ASSERT_EQ(out_.completions.size(), 1U);
    EXPECT_EQ(out_.completions[0].result.error().code, ErrorCode::kUnknown);
    EXPECT_EQ(out_.to_sign.size(), 1U);
  }

  Client client_{options()};
  Output out_;
  wire::Update first_;
  Duration now_{0};
  std::map<TimerId, Duration> timers_;
  ServerList copies_;
  std::size_t updates_sent_ = 0;
  std::uint64_t last_probe_ = wire::kProbeIds;
  ServerIndex prompt_ = 0;  // So many servers answer probes in time.
};

TEST_F(BackedOffClient, AsksTheOthersWithinAPeriodOfAnAnswer) {
  back_off(kSmall);
  reply(2, first_);
  EXPECT_EQ(copies_during(kT0), (ServerList{0, 1, 3}));
  EXPECT_EQ(copies_during(2 * kT0).size(), 4U) << "The back-off starts again.";
}

TEST_F(BackedOffClient, GivesTheOthersOneWholePeriodToAnswerALargeUpdate) {
  back_off(kLarge);
  reply(2, first_);
  EXPECT_EQ(copies_during(kT0), ServerList{});
  EXPECT_EQ(copies_during(kT0), (ServerList{0, 1, 3}));
  reply(0, first_);
  EXPECT_TRUE(out_.completions.at(0).result);
}

TEST_F(BackedOffClient, DoesNotGiveATurnToAServerThatHasAnswered) {
  back_off(kLarge);
  pass(7 * kT0);
  reply(3, first_);
  EXPECT_EQ(copies_during(kT0), ServerList{0});
}

TEST_F(BackedOffClient, EndsAtOnceWhenEveryServerHasRefused) {
  back_off(kSmall);
  for (const ServerIndex server : {0U, 1U, 2U}) refuse(server);
  EXPECT_TRUE(out_.completions.empty());
  refuse(3);
  expect_unknown();
}

TEST_F(BackedOffClient, EndsWithinAPeriodWhenTooFewServersAreLeftToAnswer) {
  back_off(kSmall);
  for (const ServerIndex server : {0U, 1U, 2U}) refuse(server);
  pass(kT0);
  expect_unknown();
}

TEST_F(BackedOffClient, EndsWithinTwoPeriodsWhenACorrectServerHasRefused) {
  back_off(kSmall);
  for (int period = 0; period < 2; ++period) {
    for (const ServerIndex server : {0U, 1U}) refuse(server);
    pass(kT0);
  }
  expect_unknown();
}

TEST_F(BackedOffClient, AFalseRefusalDoesNotEndAnUpdateThatCanMoveToAnotherSession) {
  back_off(kSmall);
  refuse(3);
  pass(kT0 - 1ms);
  reply(0, first_, wire::OUTCOME_SESSION_EXPIRED, true);
  pass(2ms);
  reply(1, first_, wire::OUTCOME_SESSION_EXPIRED, true);
  EXPECT_TRUE(out_.completions.empty());
  EXPECT_EQ(out_.to_sign.size(), 2U);
}

class ReconnectedClient : public BackedOffClient {
 protected:
  ServerList copies_after_reconnecting(ServerIndex server) {
    client_.disconnected(server, out_);
    carry_out();
    copies_.clear();
    client_.connected(server, out_);
    carry_out();
    return copies_during(0s);
  }
};

TEST_F(ReconnectedClient, AsksAServerThatItHadTriedBeforeAnotherRefused) {
  back_off(kLarge);
  refuse(3);
  EXPECT_EQ(copies_after_reconnecting(1), ServerList{1});
  EXPECT_EQ(copies_after_reconnecting(1), ServerList{});
}

TEST_F(ReconnectedClient, AsksTheServerOnceAnotherHasSentTheResult) {
  first_ = submit(kLarge);
  EXPECT_EQ(copies_after_reconnecting(2), ServerList{});
  reply(3, first_);
  EXPECT_EQ(copies_after_reconnecting(2), ServerList{2});
  EXPECT_EQ(copies_after_reconnecting(2), ServerList{});
}

TEST_F(ReconnectedClient, AFalseRefusalDoesNotUseUpTheEarlyCopy) {
  back_off(kLarge);
  refuse(3);
  EXPECT_EQ(copies_after_reconnecting(1), ServerList{1});
  reply(0, first_);
  EXPECT_EQ(copies_after_reconnecting(1), ServerList{1});
  EXPECT_EQ(copies_after_reconnecting(1), ServerList{});
}

TEST_F(BackedOffClient, AsksThoseThatMayHaveTheResultBeforeItGivesUp) {
  first_ = submit(kLarge);
  ASSERT_EQ(copies_during(0s), ServerList{1});
  refuse(3);
  reply(0, first_, wire::OUTCOME_RESULT_GONE);
  EXPECT_EQ(copies_during(kT0), (ServerList{1, 2}));
  for (const ServerIndex server : {1U, 2U}) reply(server, first_);
  EXPECT_TRUE(out_.completions.at(0).result);
}

TEST_F(BackedOffClient, OneServerCausesOneEarlyRepeatAndPostponesNothing) {
  back_off(kLarge);
  for (int i = 0; i < 20; ++i) {
    refuse(3);
    if (i > 8) reply(3, first_);
    pass(kT0 / 2);
  }
  EXPECT_EQ(copies_, (ServerList{0, 1, 2, 0})) << "The last copy is the regular one.";
  EXPECT_TRUE(out_.completions.empty());
}

TEST_F(BackedOffClient, AFalseReplyDoesNotUseUpTheEffectOfATrueOne) {
  back_off(kLarge);
  refuse(3);
  copies_during(2 * kT0);
  reply(2, first_);
  EXPECT_EQ(copies_during(2 * kT0), (ServerList{0, 1}));
}

TEST_F(BackedOffClient, RepeatsAnOvertakenUpdateEarlyButOnlyThreeTimes) {
  back_off(kSmall);
  for (int i = 0; i < 10; ++i) {
    complete_another(1);
    EXPECT_EQ(copies_during(kT0).size(), i < 3 ? 4U : 0U) << i;
  }
}

TEST_F(BackedOffClient, OnlyAPromptUpdateOfItsSizeOvertakesALargeOne) {
  back_off(kLarge);
  complete_another(kLarge / 4);
  complete_another(kLarge, kT0);
  EXPECT_EQ(copies_during(kT0), ServerList{});
  complete_another(kLarge);
  EXPECT_EQ(copies_during(0s).size(), 1U);
  EXPECT_EQ(copies_during(7 * kT0), ServerList{});
}

TEST_F(BackedOffClient, AStreamOfAnswersDoesNotRepeatAStuckUpdateEachTime) {
  first_ = submit(kLarge / 4);
  copies_during(kT0);
  for (int answer = 0; answer < 100; ++answer) complete_another(kLarge / 6, kT0 / 20);
  EXPECT_LE(copies_.size(), 4U * (6U + 3U));  // A server gets one in each T0, and three more.
}

TEST_F(BackedOffClient, OnlyAPromptAnswerToALargeRepeatLetsOneOtherGo) {
  const std::vector burst = {submit(kLarge), submit(kLarge), submit(kLarge), submit(kLarge)};
  pass(8 * kT0);
  ASSERT_EQ(updates_sent_, 8U);
  for (const ServerIndex from : {0U, 1U}) reply(from, burst[2]);
  EXPECT_EQ(updates_sent_, 9U);
  pass(kT0);
  for (const ServerIndex from : {0U, 1U}) reply(from, burst[3]);
  EXPECT_EQ(updates_sent_, 9U);
}

TEST_F(BackedOffClient, APauseEndsWhenAQuorumAnswersAProbeInTime) {
  back_off(kSmall);
  prompt_ = 1;
  EXPECT_EQ(copies_during(3 * kT0), ServerList{});
  prompt_ = 3;
  EXPECT_EQ(copies_during(kT0).size(), 4U);
  EXPECT_EQ(copies_during(kT0), ServerList{});
  prompt_ = 0;
  EXPECT_EQ(copies_during(6 * kT0), ServerList{});
}

TEST_F(BackedOffClient, AnsweredProbesRepeatOnlyAFewSmallUpdates) {
  submit(70'000);
  for (int i = 0; i < 100; ++i) submit(kSmall);
  copies_during(7 * kT0);
  prompt_ = 4;
  updates_sent_ = 0;
  EXPECT_EQ(copies_during(2 * kT0), ServerList{});
  EXPECT_EQ(updates_sent_, 11U);
}

TEST_F(BackedOffClient, ADroppedBurstFollowsItsOldestUpdateOnceProbesAreAnswered) {
  const std::vector burst = {submit(15'000), submit(15'000), submit(15'000)};
  copies_during(7 * kT0);
  prompt_ = 4;
  updates_sent_ = 0;
  EXPECT_EQ(copies_during(2 * kT0).size(), 4U);
  EXPECT_EQ(updates_sent_, 1U);
  for (const ServerIndex from : {0U, 1U}) reply(from, burst[0]);
  EXPECT_EQ(updates_sent_, 2U);
}

TEST_F(BackedOffClient, NewServersDoNotInheritTheBackOff) {
  back_off(kSmall);
  client_.change_servers(options());
  connect();
  copies_.clear();
  EXPECT_EQ(copies_during(2 * kT0).size(), 4U);
}

}  // namespace
}  // namespace steward::client
