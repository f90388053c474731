// Blocking pops, compared with redis-server where both promise the same.

#include <atomic>
#include <list>

#include "differential_pair.h"
#include "gateway/connection/outstanding_pops.h"
#include "service/commands/command_table.h"
#include "twin_fixture.h"

namespace steward::test {
namespace {

// Counts the attempts of a gateway, and can hold back their answers or lose a page of the log.
// An attempt ends with a read that finds no key, or with an ordered pop.
struct ObservedBackend final : connect::Backend {
  explicit ObservedBackend(connect::Backend& backend) : inner(backend) {}

  // It executes no part of a pack, so the gateway sends each part alone, and it can be counted.
  void submit(Bytes payload, bool packed, Callback done) override {
    if (packed) return inner.submit({}, packed, std::move(done));
    kv::Request request;
    request.ParseFromString(payload);
    if (request.has_messages()) {
      kv::MessagesRequest messages;
      messages.ParseFromString(request.messages());
      changes += messages.registration().changes_size();
    }
    const auto blocks = [](const kv::Command& one) {
      return kv::find_command(one.args(0))->blocks();
    };
    if (std::ranges::none_of(request.commands(), blocks)) {
      return inner.submit(std::move(payload), packed, std::move(done));
    }
    ++pops;
    inner.submit(std::move(payload), packed, [this, done](const Result<connect::Answer>& answer) {
      if (holds_next.exchange(false)) {
        release = [done, answer](bool is_known) {
          done(is_known ? answer
                        : Result<connect::Answer>(Error{ErrorCode::kUnknown, "no answer"}));
        };
      } else {
        done(answer);
      }
      ++attempts;
    });
  }
  void submit_without_deadline(Bytes payload, bool packed, Callback done) override {
    if (!packed) ++without_deadline;
    submit(std::move(payload), packed, std::move(done));
  }
  void query(Bytes payload, bool packed, Sequence least, Callback done) override {
    if (packed) return inner.query({}, packed, least, std::move(done));
    kv::Request request;
    request.ParseFromString(payload);
    const bool is_of_pop = request.login() == kv::key_only_login();
    inner.query(std::move(payload), packed, least,
                [this, done, is_of_pop](Result<connect::Answer> answer) {
                  kv::Response response;
                  response.ParseFromString(answer->result);
                  if (response.has_messages() && loses_page.exchange(false)) {
                    kv::MessagesResponse lost;
                    lost.mutable_page()->set_is_lost(true);
                    response.set_messages(lost.SerializeAsString());
                    answer->result = response.SerializeAsString();
                  }
                  done(std::move(answer));
                  if (is_of_pop && response.values().rbegin()->integer() == 0) ++attempts;
                });
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    inner.await_signal(wait, std::move(done));
  }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  connect::Backend& inner;
  std::atomic<int> attempts = 0;
  std::atomic<int> pops = 0;
  std::atomic<int> without_deadline = 0;
  std::atomic<int> changes = 0;  // of subscriptions
  std::atomic<bool> holds_next = false;
  std::atomic<bool> loses_page = false;
  std::function<void(bool is_known)> release;
};

// Clients wait at a second gateway, and others push through the first.
class Blocking : public TwinTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(TwinTest::SetUp());
    open_second_gateway();
  }
  void open_second_gateway() {
    on_gateway_thread(
        [this] { second_ = gateway::Gateway::listen(context_, options(), observed_).value(); });
  }

  static void await(const std::function<bool()>& condition) {
    for (int i = 0; i < 15'000 && !condition(); ++i) std::this_thread::sleep_for(1ms);
    ASSERT_TRUE(condition());
  }
  static void await_blocked(RawClient& asker, int count) {
    const std::string line = "\nblocked_clients:" + std::to_string(count) + "\r";
    await([&] { return asker.say("INFO clients").find(line) != Bytes::npos; });
  }
  static void expect_next(RawClient& one, const Bytes& replies) {
    EXPECT_EQ(one.receive(replies.size(), ""), replies);
  }
  void await_attempts(int total) {
    await([&] { return observed_.attempts == total; });
  }
  // A waiter makes two attempts if it needs a new subscription, and otherwise one.
  RawClient& waiter(const Bytes& lines, int attempts) {
    const int before = observed_.attempts;
    waiters_.emplace_back(second_->port()).send(lines + "\n");
    await_attempts(before + attempts);
    return waiters_.back();
  }

  // The gateway makes some promises only within a window of real time. This repeats `steps`, with
  // a new gateway and an empty store, until the machine has run them without a stall of that
  // length.
  void run_within(Duration window, const std::function<void()>& steps) {
    for (;;) {
      const auto start = std::chrono::steady_clock::now();
      open_second_gateway();
      client().say("FLUSHALL");
      steps();
      if (std::chrono::steady_clock::now() - start < window || HasFailure()) return;
    }
  }
  // Returns a client that has stopped sending just before its pop of "x" was answered.
  RawClient& half_closed_popper(const Bytes& earlier_lines) {
    constexpr Duration kPromptPop = 1s;  // as in gateway/connection/blocking_pop.cc
    run_within(kPromptPop, [&] {
      client().say("RPUSH q x");
      observed_.holds_next = true;
      waiter(earlier_lines + "BLPOP q 0", 1).stop_sending();
      on_gateway_thread([this] { observed_.release(true); });
    });
    return waiters_.back();
  }

  ObservedBackend observed_{backend_};
  std::unique_ptr<gateway::Gateway> second_;
  std::list<RawClient> waiters_;
};

TEST_F(Blocking, TimeoutsErrorsAndTransactionsAreAsInRedis) {
  Twin one = twin();
  one.expect_same("SET s 1");
  one.redis.say("CONFIG SET hz 500");
  for (const char* hello : {"HELLO 2", "HELLO 3"}) {
    one.expect_same(hello);
    for (const char* form :
         {"BLPOP a b @", "BRPOP a s @", "BLMOVE a s LEFT RIGHT @", "BRPOPLPUSH a b @",
          "BLMPOP @ 2 a a LEFT", "BZPOPMIN a @", "BZPOPMAX a b @", "BZMPOP @ 1 a MAX COUNT 2",
          "BLMPOP @ 9 a LEFT", "BLMOVE a b LEFT UP @", "BZMPOP @ 1 a LEFT",
          "BLMPOP @ 1 a LEFT COUNT 0", "BLMPOP @ 1 a LEFT COUNT", "BLMPOP @ 0 LEFT COUNT 1"}) {
      const auto with = [form](const char* timeout) {
        std::string line = form;
        return line.replace(line.find('@'), 1, timeout) + "\n";
      };
      one.expect_same("INCR s\n" + with("0.01") + "INCR s\n" + with("-1") + with("x"));
      one.expect_same("MULTI\n" + with("0") + "INCR s\n" + with("0") + "EXEC");
    }
  }
}

TEST_F(Blocking, WaitersAreServedAsByRedis) {
  const std::vector<std::pair<Words, std::string>> cases = {
      {{"BLPOP a 0", "BRPOP b a 1e12", "BLMPOP 0 2 a a LEFT COUNT 2"}, "RPUSH a 1 2 3 4 5"},
      {{"BZPOPMIN a 0", "BZPOPMAX b a 0", "BZMPOP 0 1 a MIN"}, "ZADD a 1 x 2.5 y 3 z"},
      {{"BLPOP c 0", "BLMOVE b c LEFT LEFT 0", "BRPOPLPUSH a b 0"}, "RPUSH a 1"},
      {{"BLMOVE a s LEFT LEFT 0", "BLPOP a 0"}, "SET s 1\nRPUSH a 1"},
      {{"BLPOP a 0", "BLPOP b 0"}, "RPUSH c 1\nCOPY c b\nRENAME c a"},
      {{"BZPOPMIN a 0"}, "ZADD b 1 x\nZUNIONSTORE a 1 b"},
      {{"BLPOP a 0"}, "MULTI\nRPUSH a 1\nDEL a\nEXEC\nFLUSHALL\nRPUSH a 2"},
      {{"BLPOP a 0"}, "EVAL \"return redis.call('rpush', 'a', string.rep('x', 9000))\" 0"},
      {{"BLPOP " + Bytes(1024, 'k') + " 0"}, "RPUSH " + Bytes(1024, 'k') + " 1"}};
  Twin pusher = twin();
  std::array<Twin, 3> twins = {twin(), twin(), twin()};
  twins[1].expect_same("HELLO 3");
  for (const auto& [pops, pushes] : cases) {
    SCOPED_TRACE(pushes);
    for (int count = 0; const Bytes& pop : pops) {
      Twin& one = twins.at(static_cast<std::size_t>(count++));
      one.ours.send(pop + "\n");
      one.redis.send(pop + "\n");
      await_blocked(pusher.ours, count);
      await_blocked(pusher.redis, count);
    }
    pusher.expect_same(pushes);
    for (Twin& one : twins) one.expect_same("PING");
    pusher.expect_same("DBSIZE\nFLUSHALL");
  }
}

TEST_F(Blocking, EarlierRepliesLeaveAndLaterCommandsWait) {
  RawClient& one = waiter("INCR n\nPING\nBLPOP q 0\nINCR n", 2);
  expect_next(one, ":1\r\n+PONG\r\n");
  EXPECT_TRUE(has(RawClient(second_->port()).say("CLIENT LIST"), " flags=b "));
  EXPECT_EQ(client().say("ZADD q 1 x"), ":1\r\n");
  EXPECT_EQ(client().say("INCR n\nDEL q\nRPUSH q x"), ":2\r\n:1\r\n:1\r\n");
  expect_next(one, encode({"q", "x"}) + ":3\r\n");
}

TEST_F(Blocking, AWorkerCostsOneSubscriptionAndOnePopForEachJob) {
  RawClient& one = waiter("BRPOP q 0", 2);
  for (int job = 1; job <= 5; ++job) {
    client().say("LPUSH q x");
    expect_next(one, encode({"q", "x"}));
    one.send("BRPOP q 0\n");
    await_attempts(2 + 2 * job);
  }
  EXPECT_EQ(observed_.changes, 1);
  EXPECT_EQ(observed_.pops, 5);
}

TEST_F(Blocking, TheOldestWaitersPopTogetherAndOnlyAsManyAsThereAreElements) {
  waiter("BLPOP q 0", 2);
  for (const char* line :
       {"BLPOP q 0", "BLMPOP 0 1 q LEFT COUNT 2", "BLMOVE q taken LEFT LEFT 0", "BLPOP q 0"}) {
    waiter(line, 1);
  }
  client().say("RPUSH q a");
  await_attempts(8);
  EXPECT_EQ(observed_.pops, 1);
  observed_.holds_next = true;
  client().say("RPUSH q b c d e");
  await_attempts(11);  // The first of the three pops is still unanswered.
  on_gateway_thread([this] { observed_.release(true); });
  await_attempts(12);
  EXPECT_EQ(observed_.pops, 4);
  client().say("RPUSH q f");
  expect_next(waiters_.back(), encode({"q", "f"}));
}

TEST_F(Blocking, WaitersOfASortedSetPopTogether) {
  waiter("BZPOPMIN q 0", 2);
  RawClient& next = waiter("BZPOPMAX q 0", 1);
  observed_.holds_next = true;
  client().say("ZADD q 1 a 2 b");
  expect_next(next, encode({"q", "b", "2"}));
}

TEST_F(Blocking, AGatewayThatMayNotCountStillServesAllWaiters) {
  set_rule(kKeyName, "~* +@all -llen");
  waiter("BLPOP q 0", 2);
  RawClient& next = waiter("BLPOP q 0", 1);
  client().say("RPUSH q a b");
  EXPECT_EQ(next.say("ACL LOG"), encode({"q", "b"}) + "*0\r\n");
}

TEST_F(Blocking, IdleWorkersOrderNoPops) {
  set_rule("ann", "on nopass ~* +@blocking +get");
  for (const Bytes reads : {"local", "linearizable"}) {
    RawClient one(second_->port());
    one.say("CONFIG SET steward-read " + reads + "\nAUTH ann x");
    EXPECT_EQ(
        one.say("GET a\nBRPOP a b 0.01\nBZMPOP 0.01 1 a MIN COUNT 2\nBLMOVE a b LEFT LEFT 0.01"),
        "$-1\r\n*-1\r\n*-1\r\n*-1\r\n");
  }
  EXPECT_EQ(observed_.pops, 0);
}

TEST_F(Blocking, TheElementOfAClientThatHasGoneReachesTheNextWaiter) {
  set_rule("ann", "on nopass ~q +blpop");
  waiter("AUTH ann x\nBLPOP q 0", 2);
  RawClient& next = waiter("AUTH ann x\nBLPOP q 0", 1);
  observed_.holds_next = true;
  const int before = observed_.attempts;
  client().say("RPUSH q x");
  await_attempts(before + 1);
  waiters_.pop_front();
  on_gateway_thread([this] { observed_.release(true); });
  EXPECT_EQ(next.say(""), "+OK\r\n" + encode({"q", "x"}));
  EXPECT_EQ(client().say("LLEN q"), ":0\r\n");
}

TEST_F(Blocking, OnlyAPopAndATransactionAfterItHaveNoDeadline) {
  run_within(gateway::OutstandingPops::kTimeToRecord, [this] {
    observed_.without_deadline = 0;
    RawClient one(second_->port());
    one.say("MULTI\nRPUSH q x\nEXEC");
    EXPECT_EQ(observed_.without_deadline, 0);
    one.say("BLPOP q 0\nSET plain 1\nMULTI\nHSET taken 1 x\nEXEC");
  });
  EXPECT_EQ(observed_.without_deadline, 2);
}

TEST_F(Blocking, OnlyAPlainPopIsUndone) {
  client().say("RPUSH q a b c d");
  for (const char* lines : {"BLMOVE q taken LEFT LEFT 0", "MULTI\nBLPOP q 0\nEXEC", "BLPOP q 0"}) {
    observed_.holds_next = true;
    waiter(lines, 1);
    waiters_.clear();
    on_gateway_thread([this] { observed_.release(true); });
  }
  await([this] { return client().say("LRANGE q 0 -1") == encode({"c", "d"}); });
}

TEST_F(Blocking, AClientThatOnlyStopsSendingGetsItsElement) {
  EXPECT_EQ(half_closed_popper("").receive_all(), encode({"q", "x"}));
  EXPECT_EQ(client().say("LLEN q"), ":0\r\n");
}

// The earlier reply fills the client's socket, and its rest waits in the gateway's.
TEST_F(Blocking, ASlowReaderThatHasStoppedSendingGetsAllItsReplies) {
  const Bytes large(300'000, 'v');
  RawClient& one = half_closed_popper("MULTI\n" + encode({"echo", large}) + "EXEC\n");
  std::this_thread::sleep_for(1200ms);  // The gateway looks at all its clients every second.
  const Bytes replies = one.receive_all();
  EXPECT_TRUE(replies == "+OK\r\n+QUEUED\r\n" + encode({large}) + encode({"q", "x"}))
      << replies.size();
  EXPECT_EQ(client().say("LLEN q"), ":0\r\n");
}

TEST_F(Blocking, AnEndedSubscriberIsClosedDuringARequest) {
  set_rule("ann", "on nopass ~* &* +@all");
  RawClient one(second_->port());
  EXPECT_TRUE(has(one.say("HELLO 3 AUTH ann x\nSUBSCRIBE c"), "subscribe\r\n"));
  on_gateway_thread([this] { backend_.withhold_answers(true, false); });
  one.send("SET k 1\n");
  RawClient asker = client();
  await([&] { return asker.say("EXISTS k") == ":1\r\n"; });
  set_rule("ann", "off");
  RawClient neighbour(second_->port());
  ASSERT_NO_FATAL_FAILURE(await([&] {
    return static_cast<bool>(has(neighbour.say("INFO clients"), "connected_clients:1\r"));
  }));
  EXPECT_EQ(one.receive_all(), "") << "An error would claim to know the outcome of the write.";
}

TEST_F(Blocking, AClientThatGivesUpDuringTheReadPopsNothing) {
  client().say("RPUSH q x");
  RawClient one(second_->port());
  on_gateway_thread([this] { backend_.withhold_answers(false, true); });
  one.send("BLPOP q 1\n");
  await([this] {
    return static_cast<bool>(has(RawClient(second_->port()).say("CLIENT LIST"), "cmd=blpop"));
  });
  std::this_thread::sleep_for(1s);
  one.stop_sending();
  on_gateway_thread([this] { backend_.withhold_answers(false, false); });
  EXPECT_EQ(one.receive_all(), "");
  EXPECT_EQ(observed_.pops, 0);
}

TEST_F(Blocking, AStoppingGatewayReturnsWhatArrivesAfterTheDeadline) {
  gateway::GatewayOptions hasty = options();
  hasty.request_deadline = 1ms;
  on_gateway_thread(
      [&] { second_ = gateway::Gateway::listen(context_, hasty, observed_).value(); });
  client().say("RPUSH q x");
  observed_.holds_next = true;
  EXPECT_TRUE(has(waiter("BLPOP q 0", 1).say(""), "-UNKNOWN "));
  std::atomic<bool> has_stopped = false;
  on_gateway_thread([&] { second_->stop(60s, [&] { has_stopped = true; }); });
  EXPECT_FALSE(has_stopped);
  on_gateway_thread([this] { observed_.release(true); });
  await([&] { return has_stopped.load(); });
  EXPECT_EQ(client().say("LRANGE q 0 -1"), encode({"x"}));
}

TEST_F(Blocking, AClosedConnectionPopsNothing) {
  waiter("BLPOP q 0", 2);
  waiter("BLPOP q 0", 1).send(encode({"echo", Bytes(30'000, 'x')}));
  waiter("BLPOP q 0\n*x\r", 1);  // Nothing is read after a protocol error.
  waiter("BLPOP other 0\n*x\r", 2);
  RawClient& last = waiter("BLPOP q 0", 1);
  while (waiters_.size() > 1) waiters_.pop_front();
  client().say("RPUSH q x");
  expect_next(last, encode({"q", "x"}));
  await_blocked(last, 0);
}

TEST_F(Blocking, ALongPipelineDoesNotHideThatItsClientHasGone) {
  waiter("BLPOP q 0", 2).send(encode({"echo", Bytes(500'000, 'x')}));
  waiters_.clear();
  RawClient asker(second_->port());
  await_blocked(asker, 0);
}

TEST_F(Blocking, MessagesThatNeverPauseDoNotStarveAPop) {
  RawClient& behind = waiter("HELLO 3\nSUBSCRIBE c\nBLPOP q 0", 2);
  const Bytes publish = encode({"publish", "c", Bytes(500'000, 'v')});
  for (int i = 0; i < 30; ++i) client().say(publish);
  client().say("RPUSH q x");
  for (int i = 0; observed_.attempts == 2; ++i) {
    ASSERT_LT(i, 100);
    client().say(publish);
    behind.receive(450'000, "");
  }
  EXPECT_EQ(client().say("LLEN q"), ":0\r\n");
}

TEST_F(Blocking, AWaiterThatDoesNotReadIsOvertaken) {
  RawClient& slow = waiter("HELLO 3\nSUBSCRIBE c\nBLPOP q 0", 2);
  RawClient& quick = waiter("BLPOP q 0", 1);
  for (int i = 0; i < 30; ++i) client().say(encode({"publish", "c", Bytes(500'000, 'v')}));
  client().say("RPUSH q x y");
  expect_next(quick, encode({"q", "x"}));
  EXPECT_TRUE(has(slow.say(""), encode({"q", "y"})));
}

TEST_F(Blocking, AnAttemptOutlastsTheTimeout) {
  client().say("RPUSH q x");
  observed_.holds_next = true;
  RawClient& one = waiter("BLPOP q 0.01", 1);
  EXPECT_EQ(client().say("BLPOP q 0.02"), "*-1\r\n");
  on_gateway_thread([this] { observed_.release(true); });
  EXPECT_EQ(one.say(""), encode({"q", "x"}));
}

TEST_F(Blocking, AnUnknownOutcomeIsReportedAndNotRepeated) {
  RawClient& first = waiter("BLPOP q 0", 2);
  RawClient& next = waiter("BLPOP q 0", 1);
  observed_.holds_next = true;
  client().say("RPUSH q x y z");
  await_attempts(5);
  on_gateway_thread([this] { observed_.release(false); });
  EXPECT_EQ(first.say(""), "-UNKNOWN no answer\r\n");
  EXPECT_EQ(next.say("LLEN q"), encode({"q", "y"}) + ":1\r\n");
}

TEST_F(Blocking, AGatewayThatMissesTheMessageTriesAgain) {
  RawClient& one = waiter("BLPOP q 0", 2);
  observed_.loses_page = true;
  client().say("RPUSH q x");
  expect_next(one, encode({"q", "x"}));
  EXPECT_EQ(observed_.changes, 2);
}

TEST_F(Blocking, RevocationEndsTheWait) {
  for (const char* user : {"ann", "bob", "eve"}) set_rule(user, "on nopass ~q +blpop");
  RawClient& ann = waiter("AUTH ann x\nBLPOP q 0", 2);
  RawClient& bob = waiter("AUTH bob x\nBLPOP q 0", 2);
  RawClient& eve = waiter("AUTH eve x\nBLPOP q 0", 2);
  set_rule("ann", "resetkeys");
  EXPECT_TRUE(has(ann.say(""), "-NOPERM this user has no permissions to access one of the keys"));
  set_rule("bob", "off");
  EXPECT_EQ(bob.receive_all(), "+OK\r\n");
  client().say("RPUSH q x");
  expect_next(eve, "+OK\r\n" + encode({"q", "x"}));
}

TEST_F(Blocking, AStoppingGatewayAnswersItsWaiters) {
  RawClient& asleep = waiter("BLPOP other 0", 2);
  RawClient& trying = waiter("BLPOP q 0", 2);
  observed_.holds_next = true;
  client().say("RPUSH q x");
  await_attempts(5);
  on_gateway_thread([this] { second_->stop(60s, [] {}); });
  EXPECT_EQ(asleep.receive_all(), "-CLUSTERDOWN the gateway is stopping: nothing was done\r\n");
  on_gateway_thread([this] { observed_.release(true); });
  EXPECT_EQ(trying.receive_all(),
            "-CLUSTERDOWN the gateway is stopping: it returns what this pop has taken\r\n");
  await([this] { return observed_.changes == 4; });
  EXPECT_EQ(client().say("LRANGE q 0 -1"), encode({"x"}));
}

}  // namespace
}  // namespace steward::test
