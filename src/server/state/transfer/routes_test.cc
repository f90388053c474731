#include "server/state/transfer/routes.h"

#include <gtest/gtest.h>

#include <set>

namespace steward::state {
namespace {

// Executor 0.3, in two sites of three trusted nodes and three executors.
class RoutesTest : public ::testing::Test {
 protected:
  using Relays = std::pair<ServerIndex, ServerIndex>;
  static constexpr ServerId kFar{1, 4};

  RoutesTest() {
    config_.sites.resize(2);
    for (SiteConfig& site : config_.sites) {
      site.servers.resize(3);
      site.executors.resize(3);
    }
  }

  template <class Message>
  Message last_sent() {
    Message message;
    EXPECT_TRUE(message.ParseFromString(box_.output().sends.back().body));
    return message;
  }
  ServerId last_receiver() { return box_.output().sends.back().to.at(0); }
  Relays ask() {
    routes_.send(kFar, wire::StateRequest());
    const wire::Route route = last_sent<wire::StateRequest>().route();
    EXPECT_EQ(last_receiver(), box_.in_site(route.asker_relay()));
    return {route.asker_relay(), route.source_relay()};
  }
  static wire::StateRequest request_by(ServerIndex relay) {
    wire::StateRequest request;
    request.mutable_route()->set_asker_site(kFar.site);
    request.mutable_route()->set_asker(kFar.server);
    request.mutable_route()->set_source(3);
    request.mutable_route()->set_source_relay(relay);
    return request;
  }

  ClusterConfig config_;
  step::Outbox box_{{0, 3}, 3};
  Routes routes_{config_, box_};
};

TEST_F(RoutesTest, MessagesWithinTheSiteHaveNoRoute) {
  const ServerId peer{0, 4};
  routes_.send(peer, wire::StateRequest());
  EXPECT_EQ(last_receiver(), peer);
  EXPECT_FALSE(last_sent<wire::StateRequest>().has_route());
  routes_.send(routes_.take(peer, wire::StateRequest()), wire::StateAnswer());
  EXPECT_EQ(last_receiver(), peer);
  EXPECT_FALSE(last_sent<wire::StateAnswer>().has_route());
}

TEST_F(RoutesTest, KeepsRelaysThatBringAnAnswerAndNamesItsSource) {
  const Relays relays = ask();
  wire::StateAnswer answer;
  *answer.mutable_route() = last_sent<wire::StateRequest>().route();
  EXPECT_EQ(routes_.take(last_receiver(), answer), kFar);
  EXPECT_EQ(ask(), relays);
}

TEST_F(RoutesTest, TriesEveryPairOfRelaysWhileNoAnswerComes) {
  std::set<Relays> tried;
  for (int i = 0; i < 9; ++i) tried.insert(ask());
  EXPECT_EQ(tried.size(), 9U);
}

TEST_F(RoutesTest, AWishTakesEveryRoute) {
  wire::StateRequest wish;
  wish.set_wish(true);
  routes_.send(kFar, wish);
  std::set<Bytes> bodies;
  for (const step::Outgoing& message : box_.output().sends) bodies.insert(message.body);
  EXPECT_EQ(bodies.size(), 9U);
}

TEST_F(RoutesTest, AnAnswerReturnsByTheRouteOfTheRequestAndNotOfAWish) {
  EXPECT_EQ(routes_.take({0, 2}, request_by(2)), kFar);
  wire::StateRequest wish = request_by(1);
  wish.set_wish(true);
  EXPECT_EQ(routes_.take({0, 1}, wish), kFar);
  routes_.send(kFar, wire::StateAnswer());
  EXPECT_EQ(last_receiver(), box_.in_site(2));
  EXPECT_EQ(last_sent<wire::StateAnswer>().route().source_relay(), 2U);
}

}  // namespace
}  // namespace steward::state
