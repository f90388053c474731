// Subscriptions and keyspace notifications, compared with redis-server where both promise the same.

#include <list>
#include <random>
#include <set>

#include "common/wall_clock.h"
#include "differential_pair.h"
#include "twin_fixture.h"

namespace steward::test {
namespace {

// What a subscriber has received. Each message must lie between the confirmations of its topic.
struct Heard {
  explicit Heard(const Bytes& replies) {
    std::istringstream stream(replies);
    const auto next = [&stream] {
      for (std::string word; stream >> word;) {
        if (word[0] != '*' && word[0] != '$') return word;
      }
      return std::string();
    };
    std::set<std::pair<bool, std::string>> topics;
    for (std::string kind = next(); !kind.empty(); kind = next()) {
      const std::pair topic(kind[0] == 'p', next());
      if (kind == "pmessage") next();
      if (kind.ends_with("message")) {
        messages.push_back(next());
        EXPECT_TRUE(topics.contains(topic)) << "message " << messages.back();
        continue;
      }
      confirmations.insert(confirmations.end(), {kind, topic.second, next()});
      topics.insert(topic);
      if (kind.ends_with("unsubscribe")) topics.erase(topic);
    }
  }

  Words confirmations;
  Words messages;
};

class Messages : public TwinTest {
 protected:
  void withhold_answers(bool to_updates, bool to_queries) {
    on_gateway_thread([&] { backend_.withhold_answers(to_updates, to_queries); });
  }
  // It bypasses the gateway, and returns the number of receivers.
  std::size_t publish_directly(const std::string& channel, const std::string& value) {
    Bytes reply;
    on_gateway_thread([&] {
      reply = LocalConnection(backend_.store()).exchange(encode({"publish", channel, value}));
    });
    return std::stoul(reply.substr(1));
  }
  bool publish_until(std::size_t receivers, const std::string& channel, const std::string& value) {
    for (int attempt = 0; attempt < 1000; ++attempt) {
      if (publish_directly(channel, value) == receivers) return true;
      std::this_thread::sleep_for(5ms);
    }
    return false;
  }

  // One subscriber reads nothing while another keeps up.
  void expect_slow_one_dropped(int messages) {
    RawClient slow = client();
    RawClient quick = client();
    RawClient publisher = client();
    slow.say("SUBSCRIBE a");
    quick.say("SUBSCRIBE a");
    Bytes all;
    for (int i = 0; i < messages; ++i) {
      const Bytes value = std::to_string(i) + Bytes(500'000, 'v');
      publisher.say(encode({"publish", "a", value}));
      const Bytes message = encode({"message", "a", value});
      ASSERT_TRUE(quick.receive(message.size(), "") == message);
      all += message;
    }
    const Bytes received = slow.receive_all();
    EXPECT_TRUE(all.starts_with(received) && received.ends_with("v\r\n"));
    EXPECT_LT(received.size(), all.size());
    EXPECT_TRUE(
        has(publisher.say("INFO"), "dropped_subscribers:1\r\nsteward_queued_message_bytes:0\r"));
    EXPECT_TRUE(has(publisher.say("INFO"), "connected_clients:2\r"));
  }
};

TEST_F(Messages, CommandsAreAnsweredAsByRedis) {
  for (const std::string protocol : {"2", "3"}) {
    Twin one = twin();
    Twin other = twin();
    one.expect_same("HELLO " + protocol);
    other.expect_same("HELLO " + protocol);
    for (const char* lines :
         {"UNSUBSCRIBE", "PUNSUBSCRIBE", "UNSUBSCRIBE x y", "SUBSCRIBE", "PSUBSCRIBE",
          "SET k v\nSUBSCRIBE a a b\nGET k\nSUBSCRIBE a \"\"", "PING\nPING x\nPING x y",
          "CLIENT GETNAME\nNOPE\nGET", "MULTI\nEXEC", "PSUBSCRIBE a* [b-c]", "UNSUBSCRIBE a \"\"",
          "UNSUBSCRIBE\nUNSUBSCRIBE", "PUNSUBSCRIBE a*\nPUNSUBSCRIBE\nGET k",
          "SUBSCRIBE a\nHELLO 2\nGET k", "RESET\nGET k"}) {
      one.expect_same(lines);
      other.expect_same("PUBLISH a 1\nPUBLISH b \"\"\nMULTI\nPUBLISH c 3\nPUBLISH \"\" 4\nEXEC");
      other.expect_same("PUBSUB NUMSUB a b c\nPUBSUB NUMPAT\nPUBSUB CHANNELS a*");
      other.expect_same("EVAL \"return redis.call('publish', 'a', 5)\" 0");
      one.expect_same_messages(lines);
    }
    one.expect_same(
        "PUBSUB\nPUBSUB x\nPUBSUB NUMSUB\nPUBSUB NUMPAT x\nPUBSUB CHANNELS a b\nPUBLISH a");
    one.expect_same("NOTIFYEVENTS KEA\nCOMMAND INFO notifyevents subscribe punsubscribe publish");
    one.expect_same("SUBSCRIBE q\nQUIT");
    other.expect_same("SUBSCRIBE q\n*x\r\n");
  }
}

TEST_F(Messages, RandomPipelinesAreAnsweredAsByRedis) {
  const Words verbs = {"SUBSCRIBE",    "SUBSCRIBE", "PSUBSCRIBE", "UNSUBSCRIBE",
                       "PUNSUBSCRIBE", "PING",      "INCR"};
  std::mt19937 random(1);
  Twin one = twin();
  Twin other = twin();
  for (int round = 0; round < 400 && !HasFailure(); ++round) {
    std::string lines = round == 200 ? "RESET\nHELLO 3\n" : "";
    for (auto commands = random() % 8; commands > 0; --commands) {
      lines += verbs[random() % verbs.size()];
      for (auto names = 1 + random() % 2; names > 0; --names) lines += {' ', "abc"[random() % 3]};
      lines += '\n';
    }
    one.expect_same(lines);
    other.expect_same("PUBLISH a 1\nPUBLISH b 2\nPUBLISH c 3");
    one.expect_same_messages(lines);
  }
}

TEST_F(Messages, APatternThatIsLeftAndJoinedInAPipelineCountsOnceForTheQuota) {
  Twin one = twin();
  for (int i = 0; i < 60; ++i)
    one.ours.send("PSUBSCRIBE a*" + Bytes(100, 'b') + "\nPUNSUBSCRIBE\n");
  EXPECT_EQ(one.ours.say("PING").find("-ERR"), Bytes::npos);
}

TEST_F(Messages, ASubscriptionDoesNotWaitForEarlierConfirmations) {
  Twin one = twin();
  const Bytes before = one.ours.say("SUBSCRIBE a");
  withhold_answers(false, true);  // No UNSUBSCRIBE can be confirmed before this message is read.
  EXPECT_EQ(publish_directly("a", "1"), 1U);
  const Bytes first = "UNSUBSCRIBE a\nSUBSCRIBE b\n";
  const Bytes second = "UNSUBSCRIBE b\nSUBSCRIBE a\nUNSUBSCRIBE a\nSUBSCRIBE a\nSUBSCRIBE a c\n";
  one.ours.send(first);
  ASSERT_TRUE(publish_until(1, "b", "2"));
  one.ours.send(second);
  ASSERT_TRUE(publish_until(1, "c", "3"));
  EXPECT_EQ(publish_directly("a", "4"), 1U);
  EXPECT_EQ(publish_directly("b", "5"), 0U);
  withhold_answers(false, false);
  const Heard heard(before + one.ours.say("UNSUBSCRIBE a c"));
  EXPECT_EQ(heard.messages, (Words{"1", "2", "3", "4"}));
  EXPECT_EQ(
      heard.confirmations,
      Heard(one.redis.say("SUBSCRIBE a\n" + first + second + "UNSUBSCRIBE a c")).confirmations);
}

TEST_F(Messages, RandomAlternationsGetExactlyTheMessagesThatCountedThem) {
  const Words verbs = {"SUBSCRIBE", "UNSUBSCRIBE", "PSUBSCRIBE", "PUNSUBSCRIBE"};
  const Words names = {"a", "b", "c"};
  const Bytes last = "UNSUBSCRIBE a b c\nPUNSUBSCRIBE a b c";
  for (unsigned seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Twin one = twin();
    one.expect_same("SUBSCRIBE a\nUNSUBSCRIBE a");
    Bytes sent;
    Words counted;
    for (int step = 0; step < 150; ++step) {
      Words command = {verbs[random() % 4], names[random() % 3]};
      if (random() % 3 == 0) command.push_back(names[random() % 3]);
      one.ours.send(encode(command));
      sent += encode(command);
      if (const auto gates = random() % 12; gates < 4) withhold_answers(gates < 2, gates % 2 == 0);
      const std::string value = std::to_string(step);
      counted.insert(counted.end(), publish_directly(names[random() % 3], value), value);
    }
    withhold_answers(false, false);
    const Heard heard(one.ours.say(last));
    EXPECT_EQ(heard.messages, counted);
    EXPECT_EQ(heard.confirmations, Heard(one.redis.say(sent + last)).confirmations);
  }
}

TEST_F(Messages, CommandsBehindOneThatTheServersRefuseAreAnsweredAsByRedis) {
  skip_unless_redis_7_0("the wording of NOPERM");
  on_gateway_thread([this] { backend_.withhold_rules(true); });
  set_user_in_both("default", "resetchannels &a");
  Twin one = twin();
  for (const std::string behind : {"SUBSCRIBE a", "SUBSCRIBE b", "UNSUBSCRIBE", "UNSUBSCRIBE a b",
                                   "UNSUBSCRIBE a\nSUBSCRIBE a\nSUBSCRIBE a a b"}) {
    one.expect_same("SUBSCRIBE a b\n" + behind);
    twin().expect_same("PUBLISH a 1");
    one.expect_same_messages(behind);
    one.expect_same("UNSUBSCRIBE");
  }
}

TEST_F(Messages, ASubscriptionThatOvertakesALargeUnsubscribeBeginsAfterIt) {
  Words many = {"subscribe", "first"};
  for (int i = 0; i < 1100; ++i) many.push_back(std::to_string(i));
  RawClient one = client();
  const Bytes before = one.say(encode(many));
  withhold_answers(true, false);
  one.send("UNSUBSCRIBE\nSUBSCRIBE first\n");
  ASSERT_TRUE(publish_until(0, "0", "old"));
  EXPECT_EQ(publish_directly("first", "early"), 1U);
  EXPECT_EQ(publish_directly("1099", "1"), 1U);
  EXPECT_EQ(publish_directly("first", "2"), 1U);
  withhold_answers(false, false);
  Heard heard(before + one.say("UNSUBSCRIBE"));
  std::erase(heard.messages, "old");
  EXPECT_EQ(heard.messages, (Words{"1", "2"}));
}

TEST_F(Messages, AlternationsBeyondTheLimitWaitAndAreAnswered) {
  Bytes lines;
  for (int i = 0; i < 8000; ++i) lines += "SUBSCRIBE a\nUNSUBSCRIBE\n";
  Twin one = twin();
  EXPECT_TRUE(one.ours.say(lines) == one.redis.say(lines));
}

TEST_F(Messages, EveryWriteNotifiesAsInRedis) {
  const std::string writes =
      "SET a 1;SET a 1;SET a 2 NX;SET a 2 XX GET;SET a 3 EX 900;SET a 4 KEEPTTL;SET a 5;SETNX a 1;"
      "SETNX b 1;SETEX c 900 1;PSETEX c 900000 2;GETSET c 3;MSET a 1 d 2;MSETNX a 1 e 1;"
      "MSETNX e 1 f 1;APPEND a 1;APPEND g x;APPEND g '';SETRANGE g 1 y;SETRANGE g 1 '';"
      "SETRANGE h 2 y;INCR a;INCR g;INCR i;DECR a;INCRBY a 0;DECRBY a 2;INCRBYFLOAT a 0.5;"
      "EXPIRE a 900;EXPIRE a 900 NX;PEXPIRE a 800000;EXPIREAT a 9000000000;"
      "PEXPIREAT a 9000000000000;PERSIST a;PERSIST a;GETEX a;GETEX a EX 900;GETEX a PERSIST;"
      "GETEX a PERSIST;GETEX a PXAT 1;EXPIRE b -1;EXPIRE none 1;EXPIRE c 900;INCR c;APPEND c 1;"
      "COPY c j;COPY c d;COPY c d REPLACE;RENAME c k;RENAME k k;RENAME k e;RENAMENX e f;"
      "RENAMENX e l;GETDEL l;GETDEL l;DEL d none f;UNLINK g;MULTI\nSET m 1\nDEL m\nEXEC;"
      "EVAL \"return redis.call('set', KEYS[1], 1)\" 1 n;FLUSHDB;SET a 1;FLUSHALL";
  Twin listener = twin();
  Twin writer = twin();
  listener.expect_same("PSUBSCRIBE __key*");
  for (const std::string events : {"KEA", "K$", "Eg", "A", "''", "Kg$n"}) {
    writer.expect_same("CONFIG GET notify-*\nCONFIG SET notify-keyspace-events " + events +
                       "\nCONFIG GET notify-*");
    std::istringstream stream(writes);
    for (std::string line; std::getline(stream, line, ';');) {
      writer.expect_same(line + "\nPUBLISH __key end");
      EXPECT_EQ(listener.ours.receive(0, "\nend\r\n"), listener.redis.say(""))
          << events << " " << line;
    }
  }
  EXPECT_TRUE(has(writer.ours.say("CONFIG SET notify-keyspace-events Km"), "Invalid event class"));
  EXPECT_TRUE(
      has(writer.ours.say("CONFIG SET notify-keyspace-events K steward-read local"), "its own"));
}

TEST_F(Messages, ExpiryNotifiesAsInRedis) {
  Twin listener = twin();
  listener.expect_same("HELLO 3\nCONFIG SET notify-keyspace-events KEx\nPSUBSCRIBE __key*");
  twin().expect_same("SET lease 1 PX 20");
  on_gateway_thread([this] {
    backend_.store().advance_time({wall_clock() + 1000});
    backend_.store().remove_expired();
  });
  const Bytes expected = listener.redis.receive(0, "\nlease\r\n");
  EXPECT_TRUE(has(expected, "__keyevent@0__:expired"));
  EXPECT_EQ(listener.ours.receive(expected.size(), ""), expected);
}

TEST_F(Messages, RefusedCommandsSubscribeToNothing) {
  RawClient one = client();
  EXPECT_TRUE(has(one.say("MULTI\nSUBSCRIBE a\nEXEC"), "before or after it\r\n-EXECABORT"));
  EXPECT_TRUE(has(one.say("SUBSCRIBE a " + Bytes(2000, 'b')), "-ERR channel exceeds"));
  Words many = {"subscribe"};
  for (int i = 0; i < 20'000; ++i) many.push_back(std::to_string(i));
  EXPECT_TRUE(has(one.say(encode(many)), "would exceed 1 MiB"));
  EXPECT_EQ(one.say("PUBSUB CHANNELS"), "*0\r\n");
}

TEST_F(Messages, NoMessageOvertakesAConfirmationThatNeedsSeveralRegistrations) {
  Words many = {"subscribe"};
  for (int i = 0; i < 10'000; ++i) many.push_back(std::to_string(i));
  kv::Request publish;
  kv::Command& command = *publish.add_commands();
  for (const char* word : {"publish", "0", "early"}) command.add_args(word);
  // It publishes between any two events, until there is a subscriber.
  std::function<void()> try_publish = [&] {
    kv::Response response;
    response.ParseFromString(backend_.store().apply(publish.SerializeAsString()));
    backend_.signal();
    if (response.values(0).integer() == 0) boost::asio::post(context_, try_publish);
  };
  on_gateway_thread(try_publish);
  RawClient one = client();
  one.send(encode(many));
  const Bytes end = ":10000\r\n" + encode({"message", "0", "early"});
  EXPECT_TRUE(one.receive(0, end).ends_with(end));
}

TEST_F(Messages, ASlowSubscriberIsDroppedAndHoldsNobodyUp) { expect_slow_one_dropped(100); }

class MessagesInLittleMemory : public Messages {
  gateway::GatewayOptions options() override {
    gateway::GatewayOptions options = Messages::options();
    options.max_queued_bytes = 2 << 20;
    return options;
  }
};

TEST_F(MessagesInLittleMemory, TheSlowestSubscriberGoes) { expect_slow_one_dropped(40); }

TEST_F(MessagesInLittleMemory, ABurstWaitsInTheLogAndDropsNobody) {
  std::list<RawClient> listeners;
  Bytes burst;
  const Bytes value(60'000, 'v');  // It fits into a socket's buffer.
  for (int i = 0; i < 90; ++i) {
    listeners.emplace_back(gateway_->port()).say("SUBSCRIBE " + std::to_string(i));
    burst += encode({"publish", std::to_string(i), value});
  }
  on_gateway_thread([&] { LocalConnection(backend_.store()).exchange(burst); });
  for (RawClient& one : listeners) ASSERT_TRUE(has(one.receive(0, "v\r\n"), "v\r\n"));
}

TEST_F(Messages, AGatewayThatStopsWithdrawsItsSubscriptions) {
  RawClient one = client();
  one.say("SUBSCRIBE a b\nPSUBSCRIBE c");
  EXPECT_TRUE(has(client().say("CLIENT LIST"), "flags=P db=0 sub=2 psub=1 "));
  boost::asio::post(context_, [this] { gateway_->stop(8s, [this] { context_.stop(); }); });
  EXPECT_EQ(one.receive_all(), "");
  thread_.join();
  EXPECT_EQ(LocalConnection(backend_.store()).exchange("PUBLISH a 1\n"), ":0\r\n");
}

}  // namespace
}  // namespace steward::test
