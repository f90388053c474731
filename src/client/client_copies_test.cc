// Tests which servers get an update, and when, on a clock of its own.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "client/client.h"
#include "wire/inquiries.h"

namespace steward::client {
namespace {

// Of four servers, one may be Byzantine. The first update goes to server 1.
class ClientCopies : public testing::Test {
 protected:
  static constexpr Duration kT0 = 2s;
  enum class Word { kHeld, kUnknown, kFull };

  ClientCopies() {
    connect();
    first_ = submit();
    EXPECT_EQ(copies(), ServerList{1});
  }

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
  wire::Update submit(Bytes payload = "write") {
    client_.submit(std::move(payload), 1, 10'000s, out_);
    wire::Update update;
    EXPECT_TRUE(update.ParseFromString(out_.to_sign.back().update));
    client_.update_signed(out_.to_sign.back().request, {}, out_);
    carry_out();
    return update;
  }
  void receive(ServerIndex from, const wire::ClientMessage& message) {
    client_.received(from, message, out_);
    carry_out();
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
    receive(from, message);
  }
  void refuse(ServerIndex from) { reply(from, first_, wire::OUTCOME_SESSION_EXPIRED); }
  // These servers say the same of all updates in the last inquiry that each was sent.
  void answer(const ServerList& servers, Word word) {
    for (const ServerIndex server : servers) {
      wire::ClientMessage message;
      *message.mutable_holdings() = wire::holdings_for(
          inquiries_.at(server), [word](const wire::UpdateName&) { return word != Word::kHeld; },
          [word](std::size_t) { return word == Word::kUnknown; });
      receive(server, message);
    }
  }
  void drop_first_as_full(ServerIndex server) {
    receive(server, wire::notice_of_full(first_.session(), first_.timestamp()));
  }

  void carry_out() {
    for (const TimerChange& change : std::exchange(out_.timers, {})) {
      timers_.erase(change.timer);
      if (change.after) timers_[change.timer] = now_ + *change.after;
    }
    for (const Send& send : std::exchange(out_.sends, {})) {
      if (send.update == watched_) copies_.push_back(send.to.at(0));
      if (!send.message.has_inquiry()) continue;
      inquiries_[send.to.at(0)] = send.message.inquiry();
      asked_.push_back(send.to.at(0));
    }
  }
  void pass(Duration time) {
    const Duration end = now_ + time;
    while (!timers_.empty()) {
      const auto [timer, due] =
          *std::ranges::min_element(timers_, {}, [](const auto& one) { return one.second; });
      if (due > end) break;
      client_.set_time(now_ = due);
      timers_.erase(timer);
      client_.timer_fired(timer, out_);
      carry_out();
    }
    client_.set_time(now_ = end);
  }
  // These two return the receivers of the first update, or of inquiries, since their last call.
  ServerList copies() { return std::exchange(copies_, {}); }
  ServerList asked() { return std::exchange(asked_, {}); }
  void expect_unknown() {
    ASSERT_EQ(out_.completions.size(), 1U);
    EXPECT_EQ(out_.completions[0].result.error().code, ErrorCode::kUnknown);
    EXPECT_EQ(out_.to_sign.size(), 1U);
  }

  Client client_{options()};
  Output out_;
  wire::Update first_;
  RequestId watched_ = 1;  // copies() counts those of this update.
  Duration now_{0};
  std::map<TimerId, Duration> timers_;
  std::map<ServerIndex, wire::Inquiry> inquiries_;
  ServerList copies_;
  ServerList asked_;
};

TEST_F(ClientCopies, NoTimerSendsAnUpdate) {
  for (int period = 0; period < 20; ++period) {
    pass(kT0);
    EXPECT_EQ(asked(), (ServerList{0, 1, 2, 3}));
  }
  EXPECT_EQ(copies(), ServerList{});
}

TEST_F(ClientCopies, OneServersClaimDoesNotKeepALateUpdateFromAnother) {
  pass(kT0);
  answer({1}, Word::kHeld);
  answer({3, 0, 2}, Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{3});
  pass(10 * kT0);
  answer({0, 2}, Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{});
}

TEST_F(ClientCopies, AVeryLargeUpdateGetsItsSecondHolderLater) {
  watched_ = 2;
  submit(Bytes(1 << 20, 'x'));
  EXPECT_EQ(copies().size(), 1U);
  for (const std::size_t expected : {0U, 1U}) {
    pass(kT0);
    answer({3}, Word::kUnknown);
    EXPECT_EQ(copies().size(), expected);
  }
}

TEST_F(ClientCopies, AHolderThatHasLostItGetsItOnceForEachInquiry) {
  pass(kT0);
  const wire::Inquiry first = inquiries_.at(1);
  answer({1, 1}, Word::kUnknown);
  pass(kT0);
  const wire::Inquiry second = std::exchange(inquiries_.at(1), first);
  answer({1}, Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{1}) << "That answer was under way beside the copy.";
  inquiries_.at(1) = second;
  answer({1, 2, 3}, Word::kUnknown);
  EXPECT_EQ(copies(), (ServerList{1, 2}));
}

TEST_F(ClientCopies, UpdatesThatAreLateTogetherShareAnInquiry) {
  pass(100ms);
  submit();
  pass(kT0 / 2);
  submit();
  pass(kT0 / 2);
  EXPECT_EQ(asked().size(), 4U);
  EXPECT_EQ(inquiries_.at(0).updates_size(), 2);
  pass(kT0 / 2);
  EXPECT_EQ(inquiries_.at(0).updates_size(), 1);
}

TEST_F(ClientCopies, AFullServerMakesItLookForOneWithRoom) {
  drop_first_as_full(1);
  pass(kT0 / 8);
  answer({1, 0}, Word::kFull);
  answer({2, 3}, Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{2}) << "It is not late, so one holder is enough.";
}

TEST_F(ClientCopies, ItAsksFullServersAgainWhenAnotherRequestHasEnded) {
  const wire::Update second = submit();
  drop_first_as_full(1);
  pass(kT0 / 8);
  answer(asked(), Word::kFull);
  pass(kT0 / 8);
  EXPECT_EQ(asked(), ServerList{});
  for (const ServerIndex from : {0U, 1U}) reply(from, second);
  pass(kT0 / 8);
  answer(asked(), Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{0});
}

TEST_F(ClientCopies, AServerThatCausesInquiriesStillGetsOneFurtherCopyInAPeriod) {
  for (int round = 0; round < 10; ++round) {
    const wire::Update other = submit();
    drop_first_as_full(1);
    for (const ServerIndex from : {0U, 1U}) reply(from, other);
    pass(kT0 / 20);
    inquiries_[1] = inquiries_.at(0);
    answer({1}, Word::kUnknown);
  }
  EXPECT_EQ(copies(), ServerList{1});
}

TEST_F(ClientCopies, AFalseHolderDoesNotEndTheSearchForRoom) {
  pass(kT0);
  answer({0, 2, 3}, Word::kFull);
  asked();
  pass(kT0 / 8);
  answer(asked(), Word::kUnknown);
  EXPECT_EQ(copies(), ServerList{0});
}

TEST_F(ClientCopies, NeitherFullNorUnknownMeansThatItWasNotExecuted) {
  drop_first_as_full(1);
  pass(kT0);
  answer({0, 1, 2, 3}, Word::kFull);
  pass(10'000s);
  expect_unknown();
}

TEST_F(ClientCopies, ACopyThatNeverLeftHasNoHolder) {
  client_.not_sent(1, 1);
  pass(kT0);
  answer({0, 2, 3}, Word::kUnknown);
  EXPECT_EQ(copies(), (ServerList{0, 2}));
}

TEST_F(ClientCopies, AServerThatConnectsIsAskedAndGetsNoCopy) {
  client_.disconnected(2, out_);
  client_.connected(2, out_);
  carry_out();
  answer(asked(), Word::kUnknown);
  EXPECT_EQ(inquiries_.size(), 1U);
  EXPECT_EQ(copies(), ServerList{});
}

TEST_F(ClientCopies, NewServersGetTheUpdateAtOnce) {
  client_.change_servers(options());
  connect();
  EXPECT_EQ(copies(), ServerList{0});
  EXPECT_EQ(asked().size(), 4U);
}

TEST_F(ClientCopies, AServerThatHasRepliedIsNotAskedAgain) {
  reply(2, first_);
  refuse(3);
  pass(kT0);
  EXPECT_EQ(asked(), (ServerList{0, 1}));
}

TEST_F(ClientCopies, OnlyTheFirstRefusalOfAHolderMakesItAskAtOnce) {
  for (int i = 0; i < 3; ++i) refuse(1);
  answer(asked(), Word::kUnknown);
  EXPECT_EQ(copies(), (ServerList{0, 2}));
}

TEST_F(ClientCopies, EndsAtOnceWhenEveryServerHasRefused) {
  for (const ServerIndex server : {0U, 1U, 2U}) refuse(server);
  EXPECT_TRUE(out_.completions.empty());
  refuse(3);
  expect_unknown();
}

TEST_F(ClientCopies, EndsWithinAPeriodWhenTooFewServersAreLeftToAnswer) {
  for (const ServerIndex server : {0U, 1U, 2U}) refuse(server);
  pass(kT0);
  expect_unknown();
}

TEST_F(ClientCopies, EndsWithinTwoPeriodsWhenACorrectServerHasRefused) {
  for (int period = 0; period < 2; ++period) {
    for (const ServerIndex server : {0U, 1U}) refuse(server);
    pass(kT0);
  }
  expect_unknown();
}

TEST_F(ClientCopies, AFalseRefusalDoesNotEndAnUpdateThatCanMoveToAnotherSession) {
  refuse(3);
  pass(kT0 - 1ms);
  reply(0, first_, wire::OUTCOME_SESSION_EXPIRED, true);
  pass(2ms);
  reply(1, first_, wire::OUTCOME_SESSION_EXPIRED, true);
  EXPECT_TRUE(out_.completions.empty());
  EXPECT_EQ(out_.to_sign.size(), 2U);
}

TEST_F(ClientCopies, AsksThoseThatMayHaveTheResultBeforeItGivesUp) {
  refuse(3);
  reply(0, first_, wire::OUTCOME_RESULT_GONE);
  pass(kT0);
  EXPECT_EQ(asked(), (ServerList{1, 2}));
  for (const ServerIndex server : {1U, 2U}) reply(server, first_);
  EXPECT_TRUE(out_.completions.at(0).result);
}

}  // namespace
}  // namespace steward::client
