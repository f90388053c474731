// Users and their rules, compared with redis-server where both promise the same.

#include "twin_fixture.h"

namespace steward::test {
namespace {

using Acl = TwinTest;

TEST_F(Acl, LoginsAreAnsweredAsByRedis) {
  skip_unless_redis_7_0("the wording of NOPERM");
  set_user_in_both("ann", "on >one >two ~a* +@all");
  set_user_in_both("bob", "on nopass ~b* +@all");
  set_user_in_both("eve", "off >one ~* +@all");
  const auto compare = [this] {
    Twin one = twin();
    for (const std::string login :
         {"PING", "AUTH one", "AUTH ann one", "AUTH ann three", "AUTH bob any", "AUTH eve one",
          "AUTH joe one", "HELLO 3 AUTH ann two", "RESET", "HELLO 2 AUTH ann no",
          "AUTH default one"}) {
      one.expect_same("INCR a\nINCR b\n" + login + "\nINCR a\nINCR b\nACL WHOAMI");
    }
  };
  compare();
  set_user_in_both("default", ">one");
  compare();
  set_user_in_both("default", "off");
  compare();
}

TEST_F(Acl, CommandsAreRefusedAsByRedis) {
  skip_unless_redis_7_0("the wording of NOPERM");
  const std::string commands =
      "SET @ 1;GET @;SET @ 2 GET;SETNX @ 1;SETEX @ 900 1;PSETEX @ 900000 1;GETSET @ 1;MGET a @;"
      "MSET a 1 @ 1;MSETNX @ 1;APPEND @ 1;SETRANGE @ 0 1;GETRANGE @ 0 1;STRLEN @;INCR @;DECR @;"
      "INCRBY @ 1;DECRBY @ 1;INCRBYFLOAT @ 1;EXISTS @;TYPE @;TTL @x;PTTL @x;EXPIRETIME @x;"
      "PEXPIRETIME @x;EXPIRE @ 900;PEXPIRE @ 900000;EXPIREAT @ 9000000000;PERSIST @;GETEX @;"
      "PEXPIREAT @ 9000000000000;COPY @ a;COPY a @;RENAME @ a;RENAME a @;RENAMENX @ a;RENAMENX a @;"
      "GETDEL @;DEL @;UNLINK @;DBSIZE;EVAL 'return 1' 1 @;SCRIPT EXISTS @;MULTI\nSET @ "
      "1\nPING\nEXEC;"
      "TOUCH a @;MEMORY USAGE @x;EVAL_RO 'return 1' 1 @;EVALSHA_RO x 1 @;WAIT 0 0;"
      "WATCH @;PUBLISH @ 1;PUBSUB NUMPAT;SUBSCRIBE a @;PSUBSCRIBE @*;UNSUBSCRIBE;PING;ECHO @;"
      "SELECT 0;CLIENT GETNAME;CLIENT SETNAME @;CLIENT NO-EVICT on;CONFIG GET maxmemory;ACL USERS;"
      "ACL WHOAMI;DISCARD;UNWATCH";
  Twin one = twin();
  for (const std::string rule :
       {"+@all ~a* %R~r* %W~w* &a*", "", "~* +@read +@connection", "~* &* +@all -@write -@admin",
        "~* &* +@fast", "~* &* +@string +@pubsub +@transaction -set", "+@all -@dangerous -exec",
        "~* +@keyspace +@scripting +client -client|setname +config|get"}) {
    set_user_in_both("ann", "reset on nopass " + rule);
    SCOPED_TRACE(rule);
    for (const char key : {'a', 'r', 'w', 'x'}) {
      std::istringstream stream(commands);
      for (std::string line; std::getline(stream, line, ';');) {
        std::ranges::replace(line, '@', key);
        one.expect_same("AUTH ann any\n" + line + "\nRESET");
      }
    }
  }
}

TEST_F(Acl, RulesAndRefusalsAreShownAsByRedis) {
  skip_unless_redis_7_0("ACL LIST and the wording of NOPERM");
  set_user_in_both("ann", "on nopass ~a* %R~r &c +@all -echo");
  set_user_in_both("bob", "off");
  for (const std::string protocol : {"2", "3"}) {
    Twin one = twin();
    one.expect_same("HELLO " + protocol);
    for (const char* lines : {"ACL",
                              "ACL x",
                              "ACL LIST",
                              "ACL USERS",
                              "ACL GETUSER ann",
                              "ACL GETUSER bob",
                              "ACL GETUSER default",
                              "ACL GETUSER joe",
                              "ACL GETUSER",
                              "ACL CAT",
                              "ACL CAT x",
                              "ACL CAT a b",
                              "AUTH joe x",
                              "AUTH ann x",
                              "ECHO 1",
                              "GET x",
                              "ECHO 2",
                              "SUBSCRIBE d",
                              "PUBLISH e 1",
                              "MULTI\nGET y\nEXEC",
                              "ACL LOG",
                              "ACL LOG 1",
                              "ACL LOG -1",
                              "ACL LOG x",
                              "ACL LOG 1 2",
                              "GET z\nACL LOG 1",
                              "GET z\nACL LOG RESET\nACL LOG"}) {
      one.expect_same(lines);
    }
  }
  EXPECT_TRUE(has(client().say("INFO"), "denied_auth:2\r\nacl_access_denied_cmd:4\r"));
  EXPECT_TRUE(has(client().say("ACL CAT pubsub"), "\npubsub|numsub\r"));
  EXPECT_TRUE(has(client().say("ACL HELP"), "+GETUSER <username>"));
  EXPECT_TRUE(has(client().say("ACL SETUSER joe on"), "`steward acl`"));
  EXPECT_TRUE(has(client().say("MULTI\nAUTH ann x\nEXEC"), "log in before MULTI\r\n-EXECABORT"));
}

TEST_F(Acl, TheLogIsBounded) {
  RawClient one = client();
  for (int i = 0; i < 200; ++i) one.say("AUTH user" + std::to_string(i) + " x");
  EXPECT_TRUE(one.say("ACL LOG 1000").starts_with("*128\r\n"));
}

TEST_F(Acl, ARevocationReachesOpenConnections) {
  set_rule("ann", "on >one &* +@all");
  RawClient anonymous = client();
  RawClient idle = client();
  RawClient listener = client();
  EXPECT_TRUE(has(idle.say("AUTH ann one\nCLIENT INFO"), " user=ann "));
  listener.say("AUTH ann one\nSUBSCRIBE a");
  set_rule("ann", "resetchannels >two");
  EXPECT_EQ(listener.receive_all(), "");
  EXPECT_EQ(idle.say("PING"), "+PONG\r\n");
  set_rule("ann", "resetpass >two");
  EXPECT_EQ(idle.receive_all(), "");
  EXPECT_TRUE(has(anonymous.say("INFO"), "connected_clients:1\r"));
  EXPECT_TRUE(has(anonymous.say("AUTH ann one"), "-WRONGPASS"));
  set_rule("default", "off");
  EXPECT_TRUE(has(anonymous.say("PING"), "-NOAUTH"));
  set_rule("default", "on");
  EXPECT_EQ(anonymous.say("PING"), "+PONG\r\n");
}

TEST_F(Acl, QueuedCommandsAreCheckedAgainAtExec) {
  RawClient one = client();
  one.send("MULTI\nSET a 1\nECHO x\n");
  one.receive(0, "+QUEUED\r\n+QUEUED\r\n");
  set_rule("default", "-echo");
  EXPECT_EQ(one.say("EXEC\nEXISTS a"),
            "-NOPERM this user has no permissions to run the 'echo' command\r\n:0\r\n");
}

TEST_F(Acl, TheServersRefuseWhatAnOutdatedCopyAllows) {
  on_gateway_thread([this] { backend_.withhold_rules(true); });
  set_rule("default", "resetkeys ~a resetchannels &a &c");
  RawClient one = client();
  EXPECT_TRUE(has(one.say("MULTI\nSET a 1\nSET b 1\nEXEC"), "+QUEUED\r\n-NOPERM "));
  EXPECT_EQ(
      one.say("SUBSCRIBE a b\nSUBSCRIBE c"),
      "-NOPERM this user has no permissions to access one of the channels used as arguments\r\n"
      "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
  EXPECT_EQ(client().say("EXISTS a\nPUBSUB CHANNELS"), ":0\r\n*1\r\n$1\r\nc\r\n");
  EXPECT_TRUE(has(client().say("INFO"), "denied_key:1\r\nacl_access_denied_channel:1\r"));
}

TEST_F(Acl, TheRuleOfTheKeyBindsLocalCommandsAndMayHideUsers) {
  set_rule("ann", "on nopass +@all");
  set_rule(kKeyName, "+info +acl");
  RawClient one = client();
  EXPECT_TRUE(has(one.say("PING"), "-NOPERM this client's key"));
  EXPECT_TRUE(has(one.say("AUTH ann x"), "+auth"));
  EXPECT_TRUE(has(one.say("ACL LIST"), "+auth"));
  EXPECT_TRUE(has(one.say("INFO"), "# Memory"));
  EXPECT_FALSE(has(one.say("INFO"), "# Keyspace"));
}

TEST_F(Acl, TheRightToInfoIncludesTheNumberOfKeysAndNothingElse) {
  set_rule("probe", "on >one ~a +ping +echo +info +set");
  RawClient one = client();
  one.say("AUTH probe one");
  EXPECT_TRUE(has(one.say("SET a 1\nINFO keyspace"), "db0:keys=1,"));
  const Bytes replies = one.say("SET b 1\nINFO\nSET b 1\nDBSIZE");
  EXPECT_TRUE(has(replies, "db0:keys=1,"));
  EXPECT_TRUE(has(replies, "no permissions to run the 'dbsize' command"));
  EXPECT_EQ(client().say("EXISTS b"), ":0\r\n");
}

TEST_F(Acl, ASubscriberCannotBecomeAnotherUser) {
  set_rule("ann", "on >one +@all");
  RawClient one = client();
  one.say("HELLO 3\nSUBSCRIBE a");
  EXPECT_TRUE(has(one.say("AUTH ann one"), "cannot change its user"));
  EXPECT_TRUE(has(one.say("UNSUBSCRIBE\nAUTH ann one"), "+OK"));
}

class AclAtStart : public TwinTest {
 protected:
  AclAtStart() { backend_.withhold_rules(true); }
};

TEST_F(AclAtStart, ALoginWaitsForTheRules) {
  set_rule("ann", "on >one +@all");
  RawClient one = client();
  one.send("PING\nAUTH ann one\n");
  EXPECT_EQ(one.receive(1, "\n"), "+PONG\r\n");
  on_gateway_thread([this] { backend_.withhold_rules(false); });
  EXPECT_EQ(one.say("ACL WHOAMI"), "+OK\r\n$3\r\nann\r\n");
}

TEST_F(AclAtStart, ASettingWaitsForServersThatStartLater) {
  RawClient one = client();
  one.send("CONFIG SET steward-read linearizable\n");
  std::this_thread::sleep_for(5500ms);
  on_gateway_thread([this] { backend_.withhold_rules(false); });
  EXPECT_EQ(one.say(""), "+OK\r\n");
}

class AclWithoutCluster : public AclAtStart {
 protected:
  gateway::GatewayOptions options() override {
    gateway::GatewayOptions hasty = AclAtStart::options();
    hasty.request_deadline = 1ms;
    return hasty;
  }
};

TEST_F(AclWithoutCluster, TheWaitEndsAtTheDeadlineOfRequests) {
  const Bytes error = gateway::error_line(gateway::kRulesUnknown);
  EXPECT_EQ(client().say("AUTH ann one\nCLIENT LIST\nPING"), error + error + "+PONG\r\n");
}

}  // namespace
}  // namespace steward::test
