// What a gateway does with the writes of clients that give up and send them again. The real gateway
// runs here in virtual time, before one store.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gateway/connection/common.h"
#include "service/testing/each_part.h"
#include "service/testing/new_store.h"
#include "sim/gateways/socket.h"
#include "sim/gateways/virtual_host.h"

namespace steward::sim {
namespace {

// It holds the writes until a test has them executed or refused.
class StalledBackend final : public connect::Backend {
 public:
  explicit StalledBackend(gateway::Host& host) : host_(host) {}

  void submit(Bytes payload, bool packed, Callback done) override {
    held_.push_back({std::move(payload), packed, std::move(done)});
  }
  void query(Bytes payload, bool packed, Sequence /*least*/, Callback done) override {
    const auto read = [this](BytesView part) { return store_.query_from("gateway", part); };
    const connect::Answer answer{0, kv::execute_each_part(payload, packed, read)};
    host_.post(std::bind_front(done, answer));
  }
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override {}
  bool is_wide() const override { return true; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  std::size_t held() const { return held_.size(); }
  void execute_first() {
    const Write write = held_.at(0);
    held_.erase(held_.begin());
    const auto apply = [this](BytesView part) { return store_.apply_from({"gateway", {}}, part); };
    write.done(connect::Answer{0, kv::execute_each_part(write.payload, write.is_packed, apply)});
  }
  void execute() {
    for (std::size_t left = held_.size(); left > 0; --left) execute_first();
  }
  void refuse() {
    for (const Write& write : std::exchange(held_, {})) {
      write.done(Error{ErrorCode::kOutsideWindow, "late"});
    }
  }

 private:
  struct Write {
    Bytes payload;
    bool is_packed;
    Callback done;
  };

  gateway::Host& host_;
  kv::KvStore store_ = kv::new_store();
  std::vector<Write> held_;
};

class AbandonedWrites : public testing::Test {
 protected:
  struct User {
    std::shared_ptr<Socket> socket;
    Bytes replies;
  };

  AbandonedWrites() { gateway_->start(); }

  void pass(Duration time) { events_.run_until(events_.now() + time); }
  User& send(const Bytes& input) {
    User& user = users_.emplace_back();
    const Socket::Listener listener{[&user](BytesView bytes) { user.replies += bytes; }, [] {},
                                    [](BytesView) {}};
    user.socket = std::make_shared<Socket>(events_, host_, Socket::Path{1ms, 1 << 20}, listener);
    gateway_->admit(user.socket->gateway_end(), "user:" + std::to_string(users_.size()));
    user.socket->send(input);
    return user;
  }
  void give_up_on(const Bytes& input) {
    const User& user = send(input);
    pass(5s);
    user.socket->close();
    pass(10ms);
  }
  void execute() {
    for (int round = 0; round < 3; ++round) {
      pass(50ms);
      backend_.execute();
    }
    pass(50ms);
  }
  void refuse() {
    pass(50ms);
    backend_.refuse();
    pass(50ms);
  }
  Bytes ask(const Bytes& input) {
    const User& user = send(input);
    execute();
    return user.replies;
  }

  EventQueue events_;
  VirtualHost host_{events_, {}, Random(1)};
  StalledBackend backend_{host_};
  std::list<User> users_;
  std::shared_ptr<gateway::Common> gateway_ = std::make_shared<gateway::Common>(host_, backend_);
};

TEST_F(AbandonedWrites, OnlyTheClientsOfAPackThatStillWaitAreSignedForAgain) {
  const User& stays = send("INCR stays\n");
  const User& leaves = send("INCR leaves\n");
  pass(5s);
  EXPECT_EQ(backend_.held(), 1U);
  leaves.socket->close();
  refuse();
  execute();
  EXPECT_EQ(stays.replies, ":1\r\n");
  EXPECT_EQ(ask("EXISTS leaves\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, AClientThatHangsUpLosesItsUnsentCommands) {
  const User& user = send("SET sent 1\n");
  pass(2s);
  user.socket->send("SET unsent 1\n");
  user.socket->stop_sending();
  execute();
  EXPECT_THAT(user.replies, testing::StartsWith("+OK\r\n-CLUSTERDOWN "));
  EXPECT_EQ(ask("EXISTS unsent\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, AGatewayThatWasFrozenServesOnlyTheClientsThatStillWait) {
  const User& stays = send("PING\n");
  const User& leaves = send("PING\n");
  pass(100ms);
  host_.freeze_for(20s);
  stays.socket->send("INCR stays\n");
  leaves.socket->send("INCR leaves\n");
  pass(5s);
  leaves.socket->close();
  give_up_on("INCR newcomer\n");
  pass(15s);
  execute();
  EXPECT_EQ(stays.replies, "+PONG\r\n:1\r\n");
  EXPECT_EQ(ask("EXISTS leaves newcomer\n"), ":0\r\n");
  const User& netcat = send("INCR netcat\n");
  netcat.socket->stop_sending();
  execute();
  EXPECT_EQ(netcat.replies, ":1\r\n");
}

TEST_F(AbandonedWrites, SoDoesOneThatFreezesWhileItGathersAPack) {
  for (const char* write : {"SET first 1\n", "SET second 1\n"}) {
    send(write);
    pass(10ms);
  }
  const User& leaves = send("INCR leaves\n");
  pass(2ms);
  ASSERT_EQ(backend_.held(), 2U);
  host_.freeze_for(20s);
  leaves.socket->close();
  pass(20s);
  execute();
  EXPECT_EQ(ask("EXISTS leaves\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, AFreezeLosesNoRecordOfAJobThatWasGivenOutBeforeIt) {
  gateway_->shared.write_timeout = 5s;
  ask("RPUSH queue job\n");
  ask("BLPOP queue 0\n");
  host_.freeze_for(8s);
  send("MULTI\nSET stays job\nEXEC\n");
  give_up_on("MULTI\nSET leaves job\nEXEC\n");
  pass(5s);
  execute();
  EXPECT_EQ(ask("EXISTS stays leaves\n"), ":2\r\n");
}

TEST_F(AbandonedWrites, AJobThatIsGivenOutAfterAFreezeTakesNoWindowFromAnOldTransaction) {
  ask("RPUSH queue job\n");
  send("BLPOP queue 0\n");
  pass(100ms);
  host_.freeze_for(20s);
  host_.post([this] { backend_.execute(); });
  give_up_on("MULTI\nSET late 1\nEXEC\n");
  pass(15s);
  execute();
  EXPECT_EQ(ask("EXISTS late queue\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, AFreezeHidesNoResend) {
  give_up_on("INCR remembered\n");
  execute();
  const User& original = send("INCR unwatched\n");
  pass(20ms);
  host_.freeze_for(12s);
  host_.post([this] { backend_.execute(); });
  pass(5s);
  original.socket->close();
  send("INCR remembered\n");
  send("INCR unwatched\n");
  pass(7s);
  execute();
  EXPECT_EQ(ask("MGET remembered unwatched\n"), "*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

TEST_F(AbandonedWrites, NorThatOfATransactionWhichArrivedDuringIt) {
  ask("RPUSH queue job\n");
  ask("BLPOP queue 0\n");
  host_.freeze_for(8s);
  give_up_on("MULTI\nINCR n\nEXEC\n");
  pass(8s);
  execute();
  EXPECT_THAT(ask("MULTI\nINCR n\nEXEC\n"), testing::HasSubstr("-UNKNOWN "));
  EXPECT_EQ(ask("GET n\n"), "$1\r\n1\r\n");
}

TEST_F(AbandonedWrites, ShortFreezesDoNotAddUp) {
  gateway_->shared.write_timeout = 5s;
  for (int freeze = 1; freeze <= 10; ++freeze) {
    host_.freeze_for(2100ms);
    pass(2150ms);
    EXPECT_EQ(ask("INCR n\n"), ":" + std::to_string(freeze) + "\r\n");
  }
}

TEST_F(AbandonedWrites, NoWriteIsSignedAfterTheWriteTimeout) {
  gateway_->shared.write_timeout = 5s;
  const User& user = send("SET a 1\n");
  pass(4s);
  refuse();
  EXPECT_EQ(backend_.held(), 1U);
  pass(1s);
  refuse();
  EXPECT_EQ(backend_.held(), 0U);
  EXPECT_THAT(user.replies, testing::StartsWith("-CLUSTERDOWN "));
}

TEST_F(AbandonedWrites, TheWriteTimeoutCountsTheTimeBehindAnEarlierRequest) {
  gateway_->shared.write_timeout = 5s;
  User& user = send("SET first 1\n");
  pass(200ms);
  user.socket->send("SET queued 1\n");
  pass(14s);
  execute();
  EXPECT_THAT(std::exchange(user.replies, {}), testing::StartsWith("+OK\r\n-CLUSTERDOWN "));
  user.socket->send("INCR queued\n");
  execute();
  EXPECT_EQ(user.replies, ":1\r\n");
}

TEST_F(AbandonedWrites, OnlyTransactionsJustAfterAJobWasGivenOutAreAwaited) {
  ask("RPUSH queue job\n");
  ask("BLPOP queue 0\n");
  for (const std::size_t awaited : {1U, 0U}) {
    send("MULTI\nSET record 1\nEXEC\n");
    pass(50ms);
    EXPECT_EQ(backend_.held(), 1U);
    EXPECT_EQ(gateway_->pops->size(), awaited);
    execute();
    pass(gateway::OutstandingPops::kTimeToRecord);
  }
}

TEST_F(AbandonedWrites, APopThatEndsLaterTakesNoWindowFromATransaction) {
  ask("RPUSH queue job\n");
  send("BLPOP queue 0\n");
  pass(1s);
  give_up_on("MULTI\nSET late 1\nEXEC\n");
  backend_.execute_first();
  refuse();
  execute();
  EXPECT_EQ(ask("EXISTS late queue\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, NorFromOneThatWaitsBehindAnotherRequest) {
  ask("RPUSH queue job\n");
  send("BLPOP queue 0\n");
  pass(1s);
  give_up_on("SET first 1\nMULTI\nSET late 1\nEXEC\n");
  execute();
  EXPECT_EQ(ask("EXISTS late queue\n"), ":0\r\n");
}

TEST_F(AbandonedWrites, TheWriteTimeoutRefusesNoClientOfAClusterThatIsMerelySlow) {
  gateway_->shared.write_timeout = 5s;
  const User& user = send("INCR n\n");
  for (int round = 0; round < 10; ++round) {
    pass(600ms);
    user.socket->send("INCR n\n");
    pass(600ms);
    backend_.execute();
  }
  execute();
  EXPECT_THAT(user.replies, testing::EndsWith(":11\r\n"));
}

TEST_F(AbandonedWrites, ATransactionThatMayRecordAJobHasAResendToo) {
  ask("RPUSH queue job\n");
  ask("BLPOP queue 0\n");
  give_up_on("MULTI\nINCR n\nEXEC\n");
  EXPECT_THAT(ask("MULTI\nINCR n\nEXEC\n"), testing::HasSubstr("-UNKNOWN "));
  EXPECT_EQ(ask("GET n\n"), "$1\r\n1\r\n");
}

TEST_F(AbandonedWrites, TheLastOfManyResendsGetsUnknown) {
  for (int attempt = 0; attempt < 4; ++attempt) give_up_on("INCR n\n");
  EXPECT_THAT(ask("INCR n\n"), testing::StartsWith("-UNKNOWN "));
  EXPECT_EQ(ask("INCR n\n"), ":2\r\n");
}

TEST_F(AbandonedWrites, AResendProceedsIfItsOriginalIsRefused) {
  give_up_on("INCR n\n");
  const User& user = send("INCR n\n");
  refuse();
  execute();
  EXPECT_EQ(user.replies, ":1\r\n");
}

TEST_F(AbandonedWrites, AResendOfAPlainSetProceedsAfterItsOriginal) {
  give_up_on("SET a 1\n");
  const User& user = send("SET a 1\n");
  pass(1s);
  EXPECT_EQ(backend_.held(), 1U);
  execute();
  EXPECT_EQ(user.replies, "+OK\r\n");
  give_up_on("SET lock mine NX\n");
  EXPECT_THAT(ask("SET lock mine NX\n"), testing::StartsWith("-UNKNOWN "));
}

TEST_F(AbandonedWrites, AnOutcomeIsRememberedForTenSeconds) {
  give_up_on("INCR a\n");
  give_up_on("INCR b\n");
  execute();
  pass(8s);
  EXPECT_THAT(ask("INCR a\n"), testing::StartsWith("-UNKNOWN "));
  pass(3s);
  EXPECT_EQ(ask("INCR b\n"), ":2\r\n");
}

TEST_F(AbandonedWrites, NeitherNetcatNorAClientThatWaitsHasAResend) {
  const User& netcat = send("INCR n\n");
  netcat.socket->stop_sending();
  send("INCR n\n");
  pass(5s);
  EXPECT_EQ(ask("INCR n\n"), ":3\r\n");
  EXPECT_EQ(netcat.replies, ":1\r\n");
  EXPECT_EQ(ask("INCR n\n"), ":4\r\n");
}

}  // namespace
}  // namespace steward::sim
