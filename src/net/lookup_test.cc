#include "net/lookup.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <atomic>
#include <csignal>
#include <sstream>

#include "net/client_channel.h"
#include "net/listen.h"
#include "net/test_cluster.h"

namespace {

std::atomic<bool> resolver_hangs = false;
std::atomic<int> hanging_lookups = 0;

}  // namespace

// The resolver of this program, which asks no name server. A name is its addresses with blanks
// between them, and what happens on the way: "hang", "terminate".
extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo*,
                           addrinfo** list) {
  const auto of_library = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICHOST;
  std::istringstream words(name);
  for (std::string word; words >> word;) {
    if (word == "terminate") {
      std::raise(SIGTERM);
    } else if (word == "hang") {
      ++hanging_lookups;
      resolver_hangs.wait(true);
      --hanging_lookups;
    } else {
      if (const int error = of_library(word.c_str(), service, &wanted, list)) return error;
      list = &(*list)->ai_next;
    }
  }
  return 0;
}

namespace steward::net {
namespace {

class HostNames : public ::testing::Test {
 protected:
  HostNames() { resolver_hangs = true; }
  ~HostNames() override { let_resolver_answer(); }

  static void let_resolver_answer() {
    resolver_hangs = false;
    resolver_hangs.notify_all();
    EXPECT_TRUE(eventually([] { return hanging_lookups == 0; }));
  }

  std::unique_ptr<ClientChannel> dial(const std::string& host, Duration limit = 5s) {
    ClientChannelOptions options;
    options.host = host;
    options.port = cluster_.port({0, 0});
    options.server_key = cluster_.directory.sites[0].servers[0];
    options.seed = cluster_.client_seed;
    options.handshake_limit = limit;
    const auto on_down = [this](const std::string& reason) { reasons_.push_back(reason); };
    return ClientChannel::open(context_, options, {[] {}, [](const Bytes&) {}, on_down}).value();
  }
  bool runs_until(const std::function<bool()>& condition) {
    return eventually([&] {
      context_.restart();
      context_.poll();
      return condition();
    });
  }
  bool connects(const std::unique_ptr<ClientChannel>& channel) {
    return runs_until([&] { return channel->connected(); });
  }

  TestCluster cluster_{{1}};
  boost::asio::io_context context_;
  std::vector<std::string> reasons_;
};

TEST_F(HostNames, ThatHangDelayNeitherOtherLinksNorTheEnd) {
  TestCluster cluster({4});
  auto& servers = cluster.config.sites[0].servers;
  servers[0].host = servers[1].host = "hang 127.0.0.1";
  servers[2].host = "127.0.0.1 127.0.0.1";
  const TestServer named(cluster.options({0, 2}));
  const TestServer numbered(cluster.options({0, 3}));
  EXPECT_TRUE(eventually([&] { return named.connected_with({0, 3}) && hanging_lookups == 4; }));
}

TEST_F(HostNames, ThatHangAreToldAndAskedForOnceAndTakenWhenTheyCome) {
  const TestServer server(cluster_.options({0, 0}));
  const auto late = dial("hang 127.0.0.1", 200ms);
  EXPECT_TRUE(connects(dial("127.0.0.1 127.0.0.1")));
  ASSERT_TRUE(runs_until([&] { return reasons_.size() >= 2 && hanging_lookups > 0; }));
  EXPECT_EQ(reasons_.back(), "looking up the host name took too long");
  EXPECT_EQ(hanging_lookups, 1);
  let_resolver_answer();
  EXPECT_TRUE(connects(late));
}

TEST_F(HostNames, ThatAreUnknownAreAskedForAgain) {
  const auto channel = dial("nobody");
  ASSERT_TRUE(runs_until([&] { return reasons_.size() >= 2; }));
  EXPECT_TRUE(reasons_.back().starts_with("the host name is not known")) << reasons_.back();
  EXPECT_FALSE(listen_on_all(context_, "nobody", 0));
}

TEST_F(HostNames, AreListenedToAtEachAddressThatIsOurs) {
  // The first lacks an interface, so that no machine has it.
  cluster_.config.sites[0].servers[0].host = "fe80::1 127.0.0.2 127.0.0.1 127.0.0.2";
  const TestServer server(cluster_.options({0, 0}));
  EXPECT_TRUE(connects(dial("127.0.0.1")));
  EXPECT_TRUE(connects(dial("127.0.0.2")));
  EXPECT_FALSE(listen_on_all(context_, "fe80::1", 0));
}

TEST_F(HostNames, HaveOnePortWhichIsFreeAtAllAddresses) {
  const auto both = listen_on_all(context_, "127.0.0.2 127.0.0.3", 0).value();
  ASSERT_EQ(both.size(), 2U);
  const std::uint16_t port = both[0].local_endpoint().port();
  EXPECT_EQ(both[1].local_endpoint().port(), port);
  EXPECT_EQ(listen_on_all(context_, "127.0.0.1 127.0.0.3", port).error().message,
            "the port is taken");
}

TEST_F(HostNames, AreReachedAlthoughTheFirstAddressIsSilent) {
  const TestServer server(cluster_.options({0, 0}));
  const auto silent = listen_on_all(context_, "127.0.0.2", cluster_.port({0, 0})).value();
  EXPECT_TRUE(connects(dial("127.0.0.2 127.0.0.1", 200ms)));
}

TEST(HostNamesDeathTest, AProcessThatWaitsForItsOwnCanBeStopped) {
  const auto start = [] {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    (void)look_up_at_start("terminate 127.0.0.1");
  };
  EXPECT_EXIT(start(), ::testing::ExitedWithCode(128 + SIGTERM), "");
}

}  // namespace
}  // namespace steward::net
