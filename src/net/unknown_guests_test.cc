#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "net/asker.h"
#include "net/test_cluster.h"

namespace steward::net {
namespace {

class UnknownGuests : public ::testing::Test {
 protected:
  static constexpr ServerId kHost{0, 0};

  // Unless a test changes the interval, it stays in the first one.
  UnknownGuests() {
    options_.call_interval = 1000s;
    options_.unknown_guests = UnknownGuestLimits{.frame_bytes = 100};
  }

  Asker& guest(char name, bool is_guest = true) {
    if (!server_) server_.emplace(options_);
    return *askers_.emplace_back(std::make_unique<Asker>(
        context_,
        Asker::Options{Bytes(kSeedBytes, name), is_guest, [](const Bytes&, const Bytes&) {},
                       [this](const Bytes&, const std::string&) { ++failures_; }}));
  }
  void ask(Asker& asker, std::size_t bytes = 10) {
    asker.ask(cluster_.directory.sites[0].servers[0], cluster_.config.sites[0].servers[0],
              Bytes(bytes, 'q'));
  }
  bool reaches(std::size_t frames, int failures) {
    return eventually([&] {
      context_.restart();
      context_.poll();
      return server_->client_frames().size() == frames && failures_ == failures;
    });
  }

  const TestCluster cluster_{{1}};
  LinksOptions options_ = cluster_.options(kHost);
  std::optional<TestServer> server_;
  boost::asio::io_context context_;
  std::vector<std::unique_ptr<Asker>> askers_;
  int failures_ = 0;
};

TEST_F(UnknownGuests, ShareOneIdentityAndTakeNoPlaceOfAClient) {
  ask(guest('x'));
  ask(guest('y'));
  ASSERT_TRUE(reaches(2, 0));
  EXPECT_EQ(server_->client_keys(), std::set<Bytes>{Bytes(kUnknownGuest)});
  EXPECT_EQ(server_->links().stats().clients, 0U);
}

TEST_F(UnknownGuests, ADisabledClientKeepsItsIdentityAndSharesTheLimits) {
  const Bytes key = public_key_of_seed(Bytes(kSeedBytes, 'x')).value();
  options_.unknown_guests->disabled_clients = {key};
  options_.unknown_guests->frames_per_interval = 2;
  Asker& disabled = guest('x');
  ask(disabled);
  ask(guest('y'));
  ASSERT_TRUE(reaches(2, 0));
  EXPECT_EQ(server_->client_keys(), (std::set<Bytes>{key, Bytes(kUnknownGuest)}));
  EXPECT_EQ(server_->links().stats().clients, 0U);
  ask(disabled);
  EXPECT_TRUE(reaches(2, 1));
  ask(guest('x', /*is_guest=*/false));
  EXPECT_TRUE(reaches(2, 2));
}

TEST_F(UnknownGuests, AnUnknownClientIsStillRefused) {
  ask(guest('x', /*is_guest=*/false));
  EXPECT_TRUE(reaches(0, 1));
}

TEST_F(UnknownGuests, ALargeFrameEndsTheConnection) {
  Asker& asker = guest('x');
  ask(asker, 100);
  ASSERT_TRUE(reaches(1, 0));
  ask(asker, 101);
  EXPECT_TRUE(reaches(1, 1));
}

TEST_F(UnknownGuests, ShareTheFramesAndBytesOfAnInterval) {
  options_.unknown_guests->frames_per_interval = 2;
  options_.unknown_guests->bytes_per_interval = 150;
  ask(guest('w'), 100);
  ASSERT_TRUE(reaches(1, 0));
  ask(guest('x'), 51);
  ASSERT_TRUE(reaches(1, 1));
  ask(guest('y'));
  ASSERT_TRUE(reaches(2, 1));
  ask(guest('z'));
  EXPECT_TRUE(reaches(2, 2));
}

TEST_F(UnknownGuests, TheOldestGivesWay) {
  options_.unknown_guests->connections = 1;
  ask(guest('x'));
  ASSERT_TRUE(reaches(1, 0));
  ask(guest('y'));
  EXPECT_TRUE(reaches(2, 1));
}

TEST_F(UnknownGuests, ConnectionsExpireAndTheAllowanceIsRenewed) {
  options_.call_interval = 200ms;
  options_.unknown_guests->frames_per_interval = 1;
  Asker& asker = guest('x');
  ask(asker);
  ASSERT_TRUE(reaches(1, 1));
  ask(asker);
  EXPECT_TRUE(reaches(2, 2));
}

TEST_F(UnknownGuests, AKeyThatBecomesKnownConnectsAgainUnderItsOwnName) {
  const Bytes key = public_key_of_seed(Bytes(kSeedBytes, 'x')).value();
  Asker& asker = guest('x');
  ask(asker);
  ASSERT_TRUE(reaches(1, 0));
  server_->links().admit_guests({key});
  ASSERT_TRUE(reaches(1, 1));
  ask(asker);
  ASSERT_TRUE(reaches(2, 1));
  EXPECT_TRUE(server_->client_keys().contains(key));
}

TEST(RefusedLink, IsReportedToTheServerThatDialled) {
  const TestCluster now({2});
  TestCluster before = now;
  before.directory.sites[0].servers[1] = public_key_of_seed(Bytes(kSeedBytes, 'O')).value();
  LinksOptions outdated = before.options({0, 0});
  outdated.unknown_guests = UnknownGuestLimits{.frame_bytes = 100};
  const TestServer server(outdated);
  std::atomic<bool> is_refused = false;
  LinksCallbacks callbacks;
  callbacks.on_refused = [&is_refused](ServerId by) { is_refused = by == ServerId{0, 0}; };
  const auto links = Links::start(now.options({0, 1}), callbacks);
  ASSERT_TRUE(links);
  const PollingThread poller(**links);
  EXPECT_TRUE(eventually([&is_refused] { return is_refused.load(); }));
  EXPECT_TRUE(server.client_keys().empty());
}

}  // namespace
}  // namespace steward::net
