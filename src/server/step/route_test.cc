#include "server/step/route.h"

#include <gtest/gtest.h>

namespace steward::step {
namespace {

// Sites 0 and 1 have three trusted nodes and three executors. Sites 2 and 3 have three servers.
class RouteTest : public ::testing::Test {
 protected:
  using Hops = std::vector<ServerId>;

  RouteTest() {
    config_.sites.resize(4);
    for (SiteConfig& site : config_.sites) site.servers.resize(3);
    config_.sites[0].executors.resize(3);
    config_.sites[1].executors.resize(3);
  }

  static wire::Route route(ServerId asker, ServerIndex near, ServerIndex far, ServerId source) {
    wire::Route route;
    route.set_asker_site(asker.site);
    route.set_asker(asker.server);
    route.set_asker_relay(near);
    route.set_source_relay(far);
    route.set_source_site(source.site);
    route.set_source(source.server);
    return route;
  }

  ClusterConfig config_;
};

TEST_F(RouteTest, HasARelayAtEachEndThatIsAnExecutor) {
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 2, {1, 5})), (Hops{{0, 3}, {0, 1}, {1, 2}, {1, 5}}));
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 0, {2, 2})), (Hops{{0, 3}, {0, 1}, {2, 2}}));
  EXPECT_EQ(hops_of(config_, route({2, 2}, 0, 1, {0, 3})), (Hops{{2, 2}, {0, 1}, {0, 3}}));
}

TEST_F(RouteTest, DoesNotJoinServersThatAreLinked) {
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 1, {0, 4})), Hops{});
  EXPECT_EQ(hops_of(config_, route({2, 0}, 0, 0, {3, 0})), Hops{});
}

TEST_F(RouteTest, HasHoldersAtItsEndsAndTrustedNodesBetweenThem) {
  EXPECT_EQ(hops_of(config_, route({0, 2}, 1, 1, {1, 3})), Hops{});
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 1, {1, 6})), Hops{});
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 1, {4, 0})), Hops{});
  EXPECT_EQ(hops_of(config_, route({0, 3}, 4, 1, {1, 3})), Hops{});
  EXPECT_EQ(hops_of(config_, route({0, 3}, 1, 4, {1, 3})), Hops{});
}

TEST_F(RouteTest, LeadsBothWaysAndNotBeyondItsEnds) {
  const wire::Route way = route({0, 3}, 1, 2, {1, 5});
  EXPECT_EQ(next_hop(config_, way, {0, 1}, Towards::kSource), (ServerId{1, 2}));
  EXPECT_EQ(next_hop(config_, way, {0, 1}, Towards::kAsker), (ServerId{0, 3}));
  EXPECT_FALSE(next_hop(config_, way, {1, 5}, Towards::kSource));
  EXPECT_FALSE(next_hop(config_, way, {0, 3}, Towards::kAsker));
  EXPECT_FALSE(next_hop(config_, way, {0, 2}, Towards::kSource));
}

}  // namespace
}  // namespace steward::step
