#include "gateway/connection/connection.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "gateway/login/logins.h"
#include "gateway/socket/access.h"
#include "gateway/testing/idle_host.h"
#include "service/commands/command_table.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::gateway {
namespace {

class ConnectionTest : public testing::Test {
 protected:
  std::optional<Connection::Request> send(BytesView lines) {
    connection_.receive(lines);
    return connection_.advance();
  }
  Bytes output() { return std::exchange(connection_.output(), {}); }
  static int commands_in(const Connection::Request& request) {
    return kv::decoded_as<kv::Request>(request.payload).commands_size();
  }
  void answer(const Connection::Request& request) {
    connection_.complete(request.update ? store_.apply(request.payload)
                                        : store_.query(request.payload));
  }
  bool is_linearizable(BytesView reads) {
    const auto request = send(reads).value();
    EXPECT_FALSE(request.update);
    answer(request);
    return request.is_linearizable;
  }

  kv::KvStore store_ = kv::new_store();
  Shared shared_{idle_host()};
  Connection connection_{shared_, "1.2.3.4:5", "6.7.8.9:10"};
};

TEST_F(ConnectionTest, APipelineThatWritesIsOneUpdate) {
  const auto request = send("GET a\nPING\nSET a 1\nECHO x\nGET a\n");
  ASSERT_TRUE(request.has_value());
  EXPECT_TRUE(request->update);
  EXPECT_EQ(commands_in(*request), 3);
  EXPECT_EQ(output(), "");
  answer(*request);
  EXPECT_EQ(output(), "$-1\r\n+PONG\r\n+OK\r\n$1\r\nx\r\n$1\r\n1\r\n");
}

TEST_F(ConnectionTest, ReadsAreLinearizableUnlessTheConnectionAcceptsLocalOnes) {
  EXPECT_TRUE(is_linearizable("GET a\nEXISTS a\nINFO\n"));
  EXPECT_FALSE(is_linearizable("READONLY\nGET a\n"));
  EXPECT_TRUE(is_linearizable("READWRITE\nGET a\n"));
  EXPECT_TRUE(is_linearizable("READONLY\nRESET\nGET a\n"));
  EXPECT_TRUE(is_linearizable("READONLY\nCLIENT LINEARIZABLE ON\nGET a\n"));
  EXPECT_FALSE(is_linearizable("CLIENT LINEARIZABLE OFF\nGET a\n"));
}

TEST_F(ConnectionTest, AGatewayCanChooseForAllItsConnections) {
  EXPECT_FALSE(is_linearizable("CONFIG SET steward-read local\nGET a\n"));
  EXPECT_TRUE(is_linearizable("CLIENT LINEARIZABLE ON\nGET a\n"));
  EXPECT_FALSE(is_linearizable("RESET\nGET a\n"));
  EXPECT_TRUE(is_linearizable("CONFIG SET steward-read linearizable\nREADONLY\nGET a\n"));
  EXPECT_TRUE(is_linearizable("CLIENT LINEARIZABLE OFF\nGET a\n"));
}

TEST_F(ConnectionTest, OnlyTheFirstCallOfAnIterationIsLinearizableByDefault) {
  for (const std::string scan : {"SCAN", "HSCAN a", "SSCAN a", "ZSCAN a"}) {
    EXPECT_TRUE(is_linearizable("RESET\n" + scan + " 0\n")) << scan;
    EXPECT_TRUE(is_linearizable(scan + " +00\n")) << scan;
    EXPECT_FALSE(is_linearizable(scan + " 17\n")) << scan;
    EXPECT_TRUE(is_linearizable("CLIENT LINEARIZABLE ON\n" + scan + " 17\n")) << scan;
  }
}

TEST_F(ConnectionTest, InfoShowsWhetherThisConnectionHasChosenLinearizableReads) {
  const auto shows = [this](const std::string& commands, const std::string& line) {
    EXPECT_FALSE(send(commands + "INFO steward\n").has_value());
    return output().find("\n" + line + "\r\n") != std::string::npos;
  };
  EXPECT_TRUE(shows("", "steward_client_linearizable:off"));
  EXPECT_TRUE(shows("CLIENT LINEARIZABLE ON\n", "steward_client_linearizable:on"));
  EXPECT_TRUE(shows("", "steward_read:linearizable"));
  EXPECT_TRUE(shows("CLIENT LINEARIZABLE OFF\n", "steward_client_linearizable:off"));
  EXPECT_TRUE(shows("READONLY\n", "steward_client_read:local"));
}

TEST_F(ConnectionTest, InfoNeedsNoServersUnlessItAsksOnlyForTheirSections) {
  shared_.reaches_cluster = [] { return false; };
  EXPECT_FALSE(send("INFO server\nINFO\n").has_value());
  EXPECT_EQ(output().find("# Steward"), Bytes::npos) << "a new gateway may be about to connect";
  shared_.started -= 1s;
  EXPECT_FALSE(send("").has_value());
  const Bytes info = output();
  EXPECT_NE(info.find("# Steward"), Bytes::npos);
  EXPECT_EQ(info.find("# Keyspace"), Bytes::npos);
  ASSERT_TRUE(send("INFO keyspace\n").has_value());
  connection_.complete(Error{ErrorCode::kUnavailable, "no server"});
  EXPECT_EQ(output(), "-CLUSTERDOWN no server\r\n");
}

TEST_F(ConnectionTest, UntilTheFoundingACommandThatNeedsTheClusterNamesTheRemedy) {
  shared_.awaits_founding = [] { return true; };
  for (const char* line : {"SET a 1\n", "GET a\n", "BLPOP a 0\n", "SUBSCRIBE a\n", "ACL LIST\n"}) {
    EXPECT_FALSE(send(line).has_value()) << line;
    EXPECT_TRUE(output().starts_with("-CLUSTERDOWN the cluster awaits its founding: run `steward"))
        << line;
  }
  EXPECT_FALSE(send("PING\n").has_value());
  EXPECT_EQ(output(), "+PONG\r\n");
  shared_.awaits_founding = [] { return false; };
  EXPECT_TRUE(send("SET a 1\n").has_value());
}

TEST(IsPop, HoldsForWhatWaitsOrTakesElementsAway) {
  std::set<std::string_view> pops;
  for (const kv::CommandSpec& spec : kv::commands()) {
    if (is_pop(spec)) pops.insert(spec.name);
  }
  const std::set<std::string_view> expected{
      "blmove", "blmpop", "blpop", "brpop", "brpoplpush", "bzmpop",  "bzpopmax", "bzpopmin",
      "lmpop",  "lpop",   "rpop",  "spop",  "zmpop",      "zpopmax", "zpopmin"};
  EXPECT_EQ(pops, expected);
}

TEST_F(ConnectionTest, NothingOvertakesTheRequestUnderWay) {
  const auto first = send("SET a 1\n");
  ASSERT_TRUE(first.has_value());
  EXPECT_FALSE(connection_.wants_input());
  EXPECT_FALSE(send("PING\nINCR a\n").has_value());
  EXPECT_EQ(output(), "");
  answer(*first);
  EXPECT_EQ(output(), "+OK\r\n");
  EXPECT_TRUE(connection_.has_backlog());
  const auto second = connection_.advance();
  ASSERT_TRUE(second.has_value());
  answer(*second);
  EXPECT_EQ(output(), "+PONG\r\n:2\r\n");
}

TEST_F(ConnectionTest, ATransactionTravelsAloneAndWhole) {
  auto request = send("SET a 1\nMULTI\nINCR a\nPING\nGET a\nEXEC\nGET a\n");
  ASSERT_TRUE(request.has_value());
  EXPECT_EQ(commands_in(*request), 1);
  answer(*request);
  request = connection_.advance();
  ASSERT_TRUE(request.has_value());
  kv::Request transaction;
  ASSERT_TRUE(transaction.ParseFromString(request->payload));
  EXPECT_TRUE(transaction.atomic());
  EXPECT_EQ(transaction.commands_size(), 2);
  answer(*request);
  request = connection_.advance();
  ASSERT_TRUE(request.has_value());
  EXPECT_FALSE(request->update);
  answer(*request);
  EXPECT_EQ(
      output(),
      "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n:2\r\n+PONG\r\n$1\r\n2\r\n$1\r\n2\r\n");
}

TEST_F(ConnectionTest, FailuresAreToldToEveryCommandThatAsked) {
  const auto request = send("PING\nSET a 1\nGET a\n");
  ASSERT_TRUE(request.has_value());
  connection_.complete(Error{ErrorCode::kUnavailable, "nobody answers"});
  EXPECT_EQ(output(), "+PONG\r\n-CLUSTERDOWN nobody answers\r\n-CLUSTERDOWN nobody answers\r\n");
  EXPECT_FALSE(send("MULTI\nINCR a\nPING\nEXEC\n").has_value());
  ASSERT_TRUE(connection_.advance().has_value());
  connection_.complete(Error{ErrorCode::kUnknown, "who knows"});
  EXPECT_EQ(output(), "+OK\r\n+QUEUED\r\n+QUEUED\r\n-UNKNOWN who knows\r\n");
  EXPECT_TRUE(send("GET a\n")->is_linearizable);
  connection_.complete(Error{ErrorCode::kUnknown, "who knows"});
  EXPECT_TRUE(output().starts_with("-CLUSTERDOWN ")) << "whoever reads may repeat it";
  ASSERT_TRUE(send("GET a\n").has_value());
  connection_.complete(Bytes("\xff\xff"));
  EXPECT_EQ(output(), "-ERR the service's answer makes no sense\r\n");
  ASSERT_TRUE(send("GET a\n").has_value());
  connection_.complete(Bytes());
  EXPECT_EQ(output(), "-ERR the service's answer makes no sense\r\n");
}

TEST_F(ConnectionTest, BigPipelinesAreSplit) {
  const Bytes set = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$524288\r\n" + Bytes(524'288, 'v') + "\r\n";
  Bytes expected;
  int updates = 0;
  for (int i = 0; i < 7; ++i) connection_.receive(set);
  EXPECT_FALSE(connection_.wants_input());
  while (const auto request = connection_.advance()) {
    ++updates;
    EXPECT_LE(request->payload.size(), kMaxRequestCost);
    answer(*request);
  }
  EXPECT_EQ(updates, 3);
  for (int i = 0; i < 7; ++i) expected += "+OK\r\n";
  EXPECT_EQ(output(), expected);
}

TEST_F(ConnectionTest, TransactionsAreBounded) {
  const Bytes set = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$524288\r\n" + Bytes(524'288, 'v') + "\r\n";
  EXPECT_FALSE(send("MULTI\n" + set + set + set + set + "EXEC\n").has_value());
  EXPECT_FALSE(connection_.advance().has_value());
  EXPECT_EQ(output(),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n-ERR transaction exceeds 2031616 bytes\r\n"
            "-EXECABORT Transaction discarded because of previous errors.\r\n");
}

// A few bytes that ask for much are answered in portions.
TEST_F(ConnectionTest, LongLocalRepliesComeInPortions) {
  Bytes lines;
  for (int i = 0; i < 1000; ++i) lines += "COMMAND\n";
  connection_.receive(lines);
  std::size_t total = 0;
  int portions = 0;
  do {
    EXPECT_FALSE(connection_.advance().has_value());
    const std::size_t size = output().size();
    EXPECT_LT(size, 2U << 20);
    total += size;
    ++portions;
  } while (connection_.has_backlog());
  EXPECT_GT(portions, 3);
  EXPECT_GT(total, 4U << 20);
}

TEST_F(ConnectionTest, ALongTransactionTakesManyTurnsAndIsDiscardedForItsReplies) {
  Bytes lines = "CLIENT SETNAME " + Bytes(1000, 'n') + "\nMULTI\nINCR a\n";
  for (int i = 0; i < 20'000; ++i) lines += "CLIENT GETNAME\n";
  connection_.receive(lines + "INCR a\nEXEC\n");
  Bytes last;
  while (connection_.has_backlog()) {
    const std::size_t before = connection_.held_replies();
    ASSERT_FALSE(connection_.advance({100, 1}).has_value());
    ASSERT_LT(connection_.held_replies(), before + 8192);
    last = output();
  }
  EXPECT_EQ(last,
            "-EXECABORT Transaction discarded because of: its replies exceed 8 MiB, send a "
            "shorter one\r\n");
  EXPECT_LT(connection_.held_input() + connection_.held_replies(), 2000U);
}

TEST_F(ConnectionTest, AnUpdateIsSentAgainWithTheRoomThatItsResultNeeds) {
  const Bytes value(50'000, 'v');
  const Bytes reply = "$50000\r\n" + value + "\r\n";
  for (const bool atomic : {false, true}) {
    Connection fresh{shared_, "1.2.3.4:6", "6.7.8.9:10"};
    answer(send("SET job " + value + "\n").value());
    fresh.receive(atomic ? "MULTI\nINCR n\nGETDEL job\nEXEC\n" : "INCR n\nGETDEL job\n");
    std::vector<std::size_t> reserved;
    for (int turns = 0; turns < 10; ++turns) {
      const auto request = fresh.advance();
      if (!request) continue;
      const Bytes result = store_.apply(request->payload);
      EXPECT_LE(result.size(), reserved.emplace_back(request->load.reserved));
      fresh.complete(result);
    }
    EXPECT_EQ(reserved.size(), 2U);
    EXPECT_TRUE(fresh.output().ends_with((atomic ? "*2\r\n:2\r\n" : ":1\r\n") + reply));
  }
}

TEST_F(ConnectionTest, KeysBeyondTheBudgetIsServedInPiecesBetweenItsNeighbours) {
  const Bytes prefix(1000, 'a');
  for (int i = 0; i < 1000; ++i) answer(send("SET " + prefix + std::to_string(i) + " v\n").value());
  output();
  int requests = 0;
  for (auto request = send("INCR n\nKEYS " + prefix + "*7\nINCR n\n"); request;
       request = connection_.advance()) {
    answer(*request);
    ++requests;
  }
  EXPECT_GT(requests, 4);
  const Bytes replies = output();
  EXPECT_TRUE(replies.starts_with(":1\r\n*100\r\n"));
  EXPECT_TRUE(replies.ends_with("7\r\n:2\r\n"));
  for (int i = 7; i < 1000; i += 10) {
    EXPECT_NE(replies.find(prefix + std::to_string(i) + "\r\n"), Bytes::npos) << i;
  }
}

TEST_F(ConnectionTest, OnlyTheFirstAttemptOfAReadNeedsTheLatestState) {
  const Bytes prefix(1000, 'a');
  for (int i = 0; i < 1000; ++i) answer(send("SET " + prefix + std::to_string(i) + " v\n").value());
  int requests = 0;
  for (auto request = send("CLIENT LINEARIZABLE ON\nKEYS " + prefix + "*777\n"); request;
       request = connection_.advance()) {
    EXPECT_EQ(request->is_linearizable, requests == 0);
    answer(*request);
    ++requests;
  }
  EXPECT_GT(requests, 2);
}

TEST_F(ConnectionTest, TurnsCutQueries) {
  connection_.receive("MSET a 1 b 2\nGET a\nSET b 2 GET\n");
  EXPECT_FALSE(connection_.advance({2, 1}).has_value());
  auto request = connection_.advance({2, 2});
  ASSERT_TRUE(request.has_value());
  EXPECT_EQ(request->load.commands, 4U);
  EXPECT_EQ(request->load.values, 2U);
  answer(*request);
  output();
  connection_.receive("GET a\nPING\nGET b\nGET c\n");
  for (const int commands : {2, 1}) {
    request = connection_.advance({100, 2});
    ASSERT_TRUE(request.has_value());
    EXPECT_EQ(commands_in(*request), commands);
    answer(*request);
  }
  EXPECT_EQ(output(), "$1\r\n1\r\n+PONG\r\n$1\r\n2\r\n$-1\r\n");
}

// Or each would have the servers make, keep and send a result of 8 MiB.
TEST_F(ConnectionTest, UpdatesAreCutBeforeAReadTooMany) {
  connection_.receive("GET a\nINCR a\nGET a\nINCR a\nINCR a\nGET a\nINCR a\n");
  for (const int commands : {5, 2}) {
    const auto request = connection_.advance({100, 2});
    ASSERT_TRUE(request.has_value() && request->update);
    EXPECT_EQ(commands_in(*request), commands);
    answer(*request);
  }
  EXPECT_EQ(output(), "$-1\r\n:1\r\n$1\r\n1\r\n:2\r\n:3\r\n$1\r\n3\r\n:4\r\n");
}

// Whatever the method: a page of the same origin may choose any word.
TEST_F(ConnectionTest, BrowsersAreCutOffWithoutAnAnswer) {
  std::uint64_t refused = 0;
  for (const Bytes method : {"GET", "POST", "SET", "del", "'SET", "PING"}) {
    Connection browser(shared_, "5.6.7.8:9", "6.7.8.9:10");
    browser.receive(method + " /x HTTP/1.1\r\nHost: a\r\n\r\nSET a 1\r\n");
    EXPECT_FALSE(browser.advance().has_value()) << method;
    EXPECT_TRUE(browser.closing()) << method;
    EXPECT_EQ(browser.output(), "") << method;
    EXPECT_EQ(shared_.foreign.count(), ++refused);
  }
  EXPECT_FALSE(send("*2\r\n$4\r\nPOST\r\n$1\r\n/\r\nSET a 1\r\n").has_value());
  EXPECT_TRUE(connection_.closing());
  EXPECT_EQ(output(), "");
}

TEST_F(ConnectionTest, AMethodThatLooksLikeARequestOfRedisIsNone) {
  EXPECT_FALSE(send("*1 / HTTP/1.1\r\n$8\r\nFLUSHALL\r\n").has_value());
  EXPECT_TRUE(connection_.closing());
  EXPECT_EQ(output(), "-ERR Protocol error: invalid multibulk length\r\n");
}

// A server name in a hello of TLS, or a user name in STUN, may hold whole commands.
TEST_F(ConnectionTest, WhatBeginsInBinaryIsNotReadOn) {
  EXPECT_FALSE(send("\x16\x03\x01\r\nSET a 1\r\n").has_value());
  EXPECT_TRUE(connection_.closing());
  EXPECT_NE(output().find("-ERR this port does not speak TLS"), Bytes::npos);
  Connection stun(shared_, "5.6.7.8:9", "6.7.8.9:10");
  stun.receive(BytesView("\0\x40\0\1\r\nSET a 1\r\n", 15));
  EXPECT_FALSE(stun.advance().has_value());
  EXPECT_TRUE(stun.closing());
  EXPECT_EQ(shared_.foreign.count(), 2U);
}

// People at a terminal, and what they can write when it looks like HTTP.
TEST_F(ConnectionTest, LinesOfPeopleAreExecuted) {
  const auto request = send("\r\nset /x 1\r\nSET /x \"HTTP/1.1\"\r\nget /x\r\n");
  ASSERT_TRUE(request.has_value());
  answer(*request);
  EXPECT_EQ(output(), "+OK\r\n+OK\r\n$8\r\nHTTP/1.1\r\n");
}

TEST_F(ConnectionTest, QuitEndsAfterWhatCameBefore) {
  const auto request = send("SET a 1\nQUIT\nSET a 2\n");
  ASSERT_TRUE(request.has_value());
  EXPECT_FALSE(connection_.closing());
  answer(*request);
  EXPECT_EQ(output(), "+OK\r\n+OK\r\n");
  EXPECT_TRUE(connection_.closing());
  EXPECT_FALSE(connection_.advance().has_value());
}

TEST_F(ConnectionTest, SessionsAreListed) {
  send("CLIENT SETNAME joe\nCLIENT SETINFO LIB-NAME lib\nCLIENT SETINFO lib-ver 1.0\n");
  send("CLIENT SETINFO x y\nCLIENT SETINFO lib-name \"a b\"\n");
  EXPECT_EQ(output(),
            "+OK\r\n+OK\r\n+OK\r\n-ERR Unrecognized option 'x'\r\n"
            "-ERR lib-name cannot contain spaces, newlines or special characters.\r\n");
  {
    Connection other(shared_, "other:1", "other:2");
    send("CLIENT LIST\n");
    EXPECT_NE(output().find("\nid=2 addr=other:1"), std::string::npos);
  }
  send("CLIENT LIST\n");
  const Bytes list = output();
  EXPECT_EQ(list.find("other"), std::string::npos);
  EXPECT_NE(list.find("addr=1.2.3.4:5"), std::string::npos);
  EXPECT_NE(list.find("name=joe"), std::string::npos);
  EXPECT_NE(list.find("lib-name=lib lib-ver=1.0"), std::string::npos);
}

// Connections of a gateway with two passwords.
class LockedTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string path = testing::TempDir() + "/steward_locked" + std::to_string(::getpid());
    std::ofstream(path) << "old\nnew\n";
    ASSERT_EQ(::chmod(path.c_str(), 0600), 0);
    auto access = Access::load({path, {}});
    ASSERT_TRUE(access.ok()) << access.error().message;
    shared_.passwords = [passwords = *access->passwords()] { return &passwords; };
    std::filesystem::remove(path);
    connection_ = std::make_unique<Connection>(shared_, "1.2.3.4:5", "6.7.8.9:10");
  }
  // Of requests that no service is asked for.
  Bytes say(BytesView lines) {
    connection_->receive(lines);
    EXPECT_FALSE(connection_->advance().has_value()) << lines;
    return std::exchange(connection_->output(), {});
  }

  Shared shared_{idle_host()};
  std::unique_ptr<Connection> connection_;
};

constexpr const char* kNoAuth = "-NOAUTH Authentication required.\r\n";
constexpr const char* kWrong = "-WRONGPASS invalid username-password pair or user is disabled.\r\n";

TEST_F(LockedTest, ALoginLastsAsLongAsTheFileHasItsPassword) {
  const auto lacks_password = [this] {
    return lacks_file_password(shared_, connection_->session());
  };
  EXPECT_FALSE(lacks_password()) << "it is not logged in";
  say("AUTH old\nAUTH wrong\n");
  EXPECT_FALSE(lacks_password());
  shared_.passwords = [passwords = Passwords::parse("new", "").value()] { return &passwords; };
  EXPECT_TRUE(lacks_password());
  say("AUTH new\n");
  EXPECT_FALSE(lacks_password());
}

TEST_F(LockedTest, TheFileCountsOnlyForADefaultUserThatIsOnAndHasNoPassword) {
  kv::RuleSet rules;
  for (const char* name : {"default", "ann"}) {
    kv::NamedRule& user = *rules.add_users();
    user.set_name(name);
    *user.mutable_rule() = kv::open_rule();
  }
  shared_.permissions.table = kv::RuleTable(rules);
  connection_->on_new_rules();
  EXPECT_EQ(say("PING\nAUTH other\n"), Bytes(kNoAuth) + kWrong);
  EXPECT_EQ(say("AUTH new\n"), "+OK\r\n");
  rules.mutable_users(0)->mutable_rule()->set_enabled(false);
  shared_.permissions.table = kv::RuleTable(rules);
  connection_->on_new_rules();
  EXPECT_EQ(say("PING\nAUTH new\n"), Bytes(kNoAuth) + kWrong);
  EXPECT_EQ(say("AUTH ann other\n"), "+OK\r\n");
}

TEST_F(LockedTest, TheFileCountsWhileTheClusterHasNeverAnswered) {
  shared_.permissions.is_known = shared_.permissions.is_current = false;
  shared_.started -= 10s;
  EXPECT_EQ(say("AUTH new\nPING\nCLIENT LIST\n"), "+OK\r\n+PONG\r\n");
  EXPECT_TRUE(connection_->is_held());
}

TEST_F(LockedTest, StrangersMayOnlySayAPassword) {
  for (const char* line : {"PING\n", "GET a\n", "FLUSHALL\n", "INFO\n", "MULTI\n",
                           "CONFIG GET requirepass\n", "CLIENT LIST\n", "COMMAND\n"}) {
    EXPECT_EQ(say(line), kNoAuth) << line;
  }
  EXPECT_EQ(say("HELLO 3\n").rfind("-NOAUTH HELLO must be called", 0), 0U);
  EXPECT_EQ(say("RESET\n"), "+RESET\r\n");
  EXPECT_EQ(say("AUTH nearly\n"), kWrong);
  EXPECT_EQ(say("AUTH joe new\n"), kWrong);
  EXPECT_EQ(shared_.wrong_passwords.count(), 2U);
  EXPECT_FALSE(connection_->authenticated());
  EXPECT_EQ(say("AUTH new\nPING\n"), "+OK\r\n+PONG\r\n");
  EXPECT_TRUE(connection_->authenticated());
  EXPECT_EQ(say("RESET\nPING\n"), "+RESET\r\n" + Bytes(kNoAuth));
  EXPECT_EQ(say("AUTH default old\nPING\n"), "+OK\r\n+PONG\r\n");
  EXPECT_EQ(say("QUIT\n"), "+OK\r\n");
  EXPECT_TRUE(connection_->closing());
}

TEST_F(LockedTest, HelloTakesAPasswordAndAName) {
  EXPECT_EQ(say("HELLO 3 AUTH default wrong SETNAME joe\n"), kWrong);
  EXPECT_EQ(say("HELLO 3 AUTH default new SETNAME joe\n").rfind("%7\r\n", 0), 0U);
  EXPECT_EQ(say("CLIENT GETNAME\n"), "$3\r\njoe\r\n");
}

TEST_F(LockedTest, SettingsDoNotTellThePassword) {
  EXPECT_EQ(say("AUTH new\nCONFIG GET requirepass\n"), "+OK\r\n*0\r\n");
  connection_->receive("CONFIG GET *\n");
  connection_->complete(kv::new_store().query(connection_->advance().value().payload));
  EXPECT_NE(connection_->output().find("maxclients"), Bytes::npos);
  EXPECT_EQ(connection_->output().find("new"), Bytes::npos);
}

// What a client pipelines behind its password is read like that of anybody else.
TEST_F(LockedTest, LimitsOfStrangersEndWithThePassword) {
  const Bytes value(100'000, 'v');
  const Bytes set = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$100000\r\n" + value + "\r\n";
  connection_->receive("AUTH new\r\n" + set);
  const auto request = connection_->advance();
  ASSERT_TRUE(request.has_value());
  EXPECT_GT(request->payload.size(), value.size());
}

TEST_F(LockedTest, StrangersTakeNoMemory) {
  EXPECT_EQ(say("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$100000\r\n"),
            "-ERR Protocol error: unauthenticated bulk length\r\n");
  EXPECT_TRUE(connection_->closing());
  Connection other(shared_, "1.2.3.4:6", "6.7.8.9:10");
  other.receive("*11\r\n");
  EXPECT_FALSE(other.advance().has_value());
  EXPECT_EQ(other.output(), "-ERR Protocol error: unauthenticated multibulk length\r\n");
  Connection third(shared_, "1.2.3.4:7", "6.7.8.9:10");
  third.receive("PING\nPING\n");
  EXPECT_FALSE(third.wants_input());
  Connection fourth(shared_, "1.2.3.4:8", "6.7.8.9:10");
  Bytes lines;
  while (lines.size() < 4096) lines += "a\n";
  fourth.receive(lines);
  EXPECT_FALSE(fourth.advance().has_value());
  EXPECT_LT(fourth.output().size(), 8192U);
  EXPECT_TRUE(fourth.has_backlog());
}

}  // namespace
}  // namespace steward::gateway
