// Two servers with one key, and what must not be taken for that: a server that is started again,
// and one whose old connection is left half open.
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "net/client_channel.h"
#include "net/test_cluster.h"

namespace steward::net {
namespace {

constexpr ServerId kOne{0, 0};
constexpr ServerId kTwo{0, 1};

class Twins : public ::testing::Test {
 protected:
  LinksOptions options(ServerId self) const {
    LinksOptions out = cluster_.options(self);
    out.call_interval = 20ms;
    out.patience = 2s;  // also on a machine that is busy with other things
    return out;
  }
  // B once more, where nobody looks for it.
  LinksOptions twin_options() const {
    LinksOptions out = options(kTwo);
    RawSocket free;
    out.config.sites[0].servers[1].port = free.bind_to_free_port();
    return out;
  }

  const TestCluster cluster_{{2}};
};

TEST_F(Twins, AreNoticedOnBothSidesAndDoNotPushEachOtherOut) {
  TestServer a(options(kOne));
  TestServer b(options(kTwo));
  ASSERT_TRUE(eventually([&] { return a.connected_with(kTwo) && b.connected_with(kOne); }));
  EXPECT_FALSE(a.peer(kTwo).twin);
  TestServer twin(twin_options());
  ASSERT_TRUE(eventually([&] { return a.peer(kTwo).twin; }));
  EXPECT_TRUE(eventually([&] { return b.links().stats().twin_notices > 0; }));
  EXPECT_TRUE(eventually([&] { return twin.links().stats().twin_notices > 0; }));
  // The one at the address that A knows is heard, the other one is not.
  twin.send(kOne, "from the twin");
  for (int i = 0; i < 200; ++i) {
    b.send(kOne, std::to_string(i));
    ASSERT_TRUE(
        eventually([&] { return a.frames_from(kTwo).size() == static_cast<std::size_t>(i) + 1; }));
    ASSERT_EQ(a.frames_from(kTwo).back(), std::to_string(i));
  }
  EXPECT_TRUE(twin.peer(kOne).connected);
  EXPECT_TRUE(a.peer(kTwo).hears);
}

TEST_F(Twins, TheOneAtItsAddressIsHeardThoughItCameLater) {
  TestServer a(options(kOne));
  TestServer twin(twin_options());
  ASSERT_TRUE(eventually([&] { return a.peer(kTwo).hears; }));
  TestServer b(options(kTwo));
  ASSERT_TRUE(eventually([&] { return a.peer(kTwo).twin && a.peer(kTwo).connected; }));
  ASSERT_TRUE(eventually([&] {
    b.send(kOne, "b");
    return !a.frames_from(kTwo).empty();
  }));
  EXPECT_EQ(a.frames_from(kTwo).back(), "b");
}

TEST_F(Twins, AThirdOneIsRefused) {
  TestServer a(options(kOne));
  TestServer b(options(kTwo));
  ASSERT_TRUE(eventually([&] { return a.connected_with(kTwo) && b.connected_with(kOne); }));
  TestServer second(twin_options());
  ASSERT_TRUE(eventually([&] { return a.peer(kTwo).twin; }));
  EXPECT_EQ(a.links().stats().refused_connections, 0U);
  TestServer third(twin_options());
  EXPECT_TRUE(eventually([&] { return a.links().stats().refused_connections >= 2; }));
  EXPECT_EQ(a.links().stats().twins, 1U);
  EXPECT_FALSE(third.peer(kOne).connected);
}

TEST_F(Twins, WhoIsLeftIsHeardAtOnce) {
  TestServer a(options(kOne));
  auto b = std::make_unique<TestServer>(options(kTwo));
  ASSERT_TRUE(eventually([&] { return a.connected_with(kTwo); }));
  TestServer twin(twin_options());
  ASSERT_TRUE(eventually([&] { return a.peer(kTwo).twin; }));
  b.reset();
  ASSERT_TRUE(eventually([&] { return !a.peer(kTwo).twin; }));
  EXPECT_TRUE(a.peer(kTwo).connected_back);
  ASSERT_TRUE(eventually([&] {
    twin.send(kOne, "left");  // lost while it connects again
    return !a.frames_from(kTwo).empty();
  }));
}

TEST_F(Twins, AServerThatIsStartedAgainIsNone) {
  TestServer a(options(kOne));
  for (int life = 0; life < 5; ++life) {
    TestServer b(options(kTwo));
    ASSERT_TRUE(eventually([&] { return a.connected_with(kTwo) && b.connected_with(kOne); }));
    EXPECT_FALSE(a.peer(kTwo).twin);
    EXPECT_EQ(b.links().stats().twin_notices, 0U);
  }
}

// Its machine lost its power, say, and is up again before anybody noticed: the old connection is
// open and nobody is there.
TEST_F(Twins, AServerThatVanishedWithoutAWordGivesWay) {
  TestServer a(options(kOne));
  boost::asio::io_context context;
  ClientChannelOptions vanishing;
  vanishing.host = "127.0.0.1";
  vanishing.port = cluster_.port(kOne);
  vanishing.server_key = public_key_of_seed(TestCluster::seed(kOne)).value();
  vanishing.seed = TestCluster::seed(kTwo);
  auto channel =
      ClientChannel::open(context, vanishing, {[] {}, [](const Bytes&) {}, [](auto&) {}});
  ASSERT_TRUE(eventually([&] {
    context.poll();
    return (*channel)->connected();
  }));
  ASSERT_TRUE(a.peer(kTwo).connected_back);
  TestServer b(options(kTwo));
  ASSERT_TRUE(eventually([&] { return a.connected_with(kTwo) && b.connected_with(kOne); }));
  b.send(kOne, "here again");
  EXPECT_TRUE(eventually([&] { return a.frames_from(kTwo).size() == 1; }));
  EXPECT_FALSE(a.peer(kTwo).twin);
  EXPECT_EQ(b.links().stats().twin_notices, 0U);
}

}  // namespace
}  // namespace steward::net
