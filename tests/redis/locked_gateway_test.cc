// A gateway with a password, with and without TLS, and those who stand at its door.
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "gateway_fixture.h"

namespace steward::test {
namespace {

class LockedGatewayTest : public GatewayTest {
 protected:
  static void SetUpTestSuite() {
    char made[] = "/tmp/steward-locked-XXXXXX";
    ASSERT_NE(::mkdtemp(made), nullptr);
    directory_ = made;
    std::ofstream(directory_ + "/password") << "sesame\n";
    ::chmod((directory_ + "/password").c_str(), 0600);
    shell("cd " + directory_ +
          " && openssl req -x509 -newkey rsa:2048 -noenc -days 2 -subj /CN=gateway "
          "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE "
          "-keyout key -out certificate");
  }
  static void TearDownTestSuite() { std::filesystem::remove_all(directory_); }

  gateway::GatewayOptions options() override {
    gateway::GatewayOptions options;
    options.max_connections = 50;
    options.access.passwords = directory_ + "/password";
    return options;
  }

  // Answers of redis-cli with the password; `more`: options before the command.
  std::string ask_cli(const std::string& command, const std::string& more = "") {
    return cli("--no-auth-warning -a sesame " + more + " " + command);
  }

  static std::string directory_;
};
std::string LockedGatewayTest::directory_;

TEST_F(LockedGatewayTest, OnlyThePasswordOpens) {
  EXPECT_EQ(cli("set a 1"), "NOAUTH Authentication required.\n\n");
  EXPECT_EQ(ask_cli("set a 1"), "OK\n");
  EXPECT_EQ(ask_cli("get a", "-3 --user default"), "1\n");
  EXPECT_NE(cli("-a wrong ping").find("WRONGPASS"), std::string::npos);
}

// Clients that are known keep their place, those who say nothing lose it to new ones.
TEST_F(LockedGatewayTest, StrangersGiveWayWhenThereIsNoRoom) {
  const auto known = connect();
  ASSERT_STREQ(ask(known.get(), {"AUTH", "sesame"})->str, "OK");
  std::vector<std::unique_ptr<redisContext, void (*)(redisContext*)>> silent;
  for (int i = 0; i < 120; ++i) silent.push_back(connect());
  EXPECT_EQ(ask_cli("ping"), "PONG\n");
  EXPECT_STREQ(ask(known.get(), {"PING"})->str, "PONG");
}

TEST_F(LockedGatewayTest, BlankLinesWithoutEndHinderNobody) {
  const auto endless = connect();
  std::atomic<bool> done = false;
  std::atomic<int> written = 0;
  std::thread sender([&] {
    const std::string lines(1 << 16, '\n');
    while (!done && ::write(endless->fd, lines.data(), lines.size()) > 0) ++written;
  });
  while (written < 200) std::this_thread::yield();
  const auto other = connect();
  redisSetTimeout(other.get(), {10, 0});
  const Reply reply = ask(other.get(), {"AUTH", "sesame"});
  done = true;
  sender.join();
  ASSERT_TRUE(reply);
  EXPECT_STREQ(reply->str, "OK");
}

class ChangingPasswordsTest : public LockedGatewayTest {
 protected:
  gateway::GatewayOptions options() override {
    write_passwords("leaked\nkept\n");
    gateway::GatewayOptions options;
    options.max_connections = 50;
    options.access.passwords = directory_ + "/changing";
    return options;
  }
  static void write_passwords(const char* lines) {
    std::ofstream(directory_ + "/changing") << lines;
    ::chmod((directory_ + "/changing").c_str(), 0600);
  }
  auto log_in(std::string_view password) {
    auto client = connect();
    redisSetTimeout(client.get(), {30, 0});
    EXPECT_STREQ(ask(client.get(), {"AUTH", password})->str, "OK");
    return client;
  }
};

TEST_F(ChangingPasswordsTest, ARemovedPasswordClosesItsConnections) {
  const auto idle = log_in("leaked");
  const auto subscriber = log_in("leaked");
  const auto waiter = log_in("leaked");
  const auto other = log_in("kept");
  const auto renewed = log_in("leaked");
  ask(renewed.get(), {"AUTH", "kept"});
  ask(subscriber.get(), {"SUBSCRIBE", "news"});
  constexpr std::string_view kPop = "BLPOP q 0\r\n";
  ASSERT_GT(::write(waiter->fd, kPop.data(), kPop.size()), 0);
  write_passwords("kept\n");
  for (const int socket : {idle->fd, subscriber->fd, waiter->fd}) {
    char byte = 0;
    ASSERT_EQ(::recv(socket, &byte, 1, 0), 0);
  }
  EXPECT_EQ(ask(other.get(), {"RPUSH", "q", "job"})->integer, 1);
  EXPECT_STREQ(ask(renewed.get(), {"LPOP", "q"})->str, "job");
}

class TlsGatewayTest : public LockedGatewayTest {
 protected:
  gateway::GatewayOptions options() override {
    gateway::GatewayOptions options = LockedGatewayTest::options();
    options.access.tls = {directory_ + "/certificate", directory_ + "/key", ""};
    return options;
  }
  static std::string tls() { return "--tls --cacert " + directory_ + "/certificate"; }
};

TEST_F(TlsGatewayTest, TheSameClientsOverTls) {
  EXPECT_EQ(ask_cli("set a 1", tls()), "OK\n");
  EXPECT_NE(cli("get a; true").find("ERR this port speaks TLS only"), std::string::npos);
  // Replies that leave in many pieces, to clients that are busy sending.
  for (const std::string load :
       {"-n 20000 -c 50 -P 16 -t set,get,incr,mset", "-n 400 -c 10 -P 8 -d 500000 -t set,get"}) {
    const std::string text =
        shell("redis-benchmark -q -a sesame -p " + port() + " " + tls() + " " + load);
    EXPECT_NE(text.find("GET"), std::string::npos) << text;
    EXPECT_EQ(text.find("rror"), std::string::npos) << text;
  }
}

// The gateway writes the message while it waits for the subscriber's next command.
TEST_F(TlsGatewayTest, ASubscriberGetsLongMessagesBetweenItsCommands) {
  const std::string redis = "redis-cli --no-auth-warning -a sesame -p " + port() + " " + tls();
  const std::string received = directory_ + "/received";
  const auto await = [&](const std::string& word) {
    return "timeout 30 sh -c 'until grep -qs " + word + " " + received + "; do sleep 0.05; done'; ";
  };
  shell("(printf 'AUTH sesame\\nSUBSCRIBE a\\n'; " + await("subscribe") +
        "printf %0500000dend 0 | " + redis + " -x publish a >/dev/null; " + await("end") +
        "echo QUIT) | timeout 60 openssl s_client -quiet -connect 127.0.0.1:" + port() + " >" +
        received);
  EXPECT_TRUE(
      shell("cat " + received).ends_with("$500003\r\n" + Bytes(500'000, '0') + "end\r\n+OK\r\n"));
}

// The beginning of a hello that announces more than ever comes.
constexpr char kHalf[] = "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03";

TEST_F(TlsGatewayTest, SlowHandshakesHinderNobody) {
  std::vector<std::unique_ptr<redisContext, void (*)(redisContext*)>> slow;
  for (int i = 0; i < 100; ++i) {
    slow.push_back(connect());
    if (i % 2 == 0) {
      ASSERT_GT(::write(slow.back()->fd, kHalf, sizeof kHalf - 1), 0);
    }
  }
  EXPECT_EQ(ask_cli("ping", tls()), "PONG\n");
}

class FewHandshakesTest : public TlsGatewayTest {
 protected:
  gateway::GatewayOptions options() override {
    gateway::GatewayOptions options = TlsGatewayTest::options();
    options.max_handshakes = 3;
    return options;
  }
};

TEST_F(FewHandshakesTest, TheOldestGivesWay) {
  std::vector<std::unique_ptr<redisContext, void (*)(redisContext*)>> slow;
  for (int i = 0; i < 5; ++i) {
    slow.push_back(connect());
    ASSERT_GT(::write(slow.back()->fd, kHalf, sizeof kHalf - 1), 0);
  }
  char byte = 0;
  for (std::size_t i = 0; i < 2; ++i) {
    ASSERT_EQ(redisSetTimeout(slow[i].get(), {5, 0}), REDIS_OK);  // less than a handshake may take
    EXPECT_EQ(::recv(slow[i]->fd, &byte, 1, 0), 0);
  }
  EXPECT_EQ(::recv(slow.back()->fd, &byte, 1, MSG_DONTWAIT), -1);
  EXPECT_EQ(ask_cli("ping", tls()), "PONG\n");
}

}  // namespace
}  // namespace steward::test
