#include "sim/cluster/testbed.h"

#include <gtest/gtest.h>

#include "sim/cluster/network.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

// When frames of 1,000 bytes arrive that the first servers of these sites send each other at once.
// A link of 8 Mbit/s takes 1 ms for each.
std::vector<Duration> arrivals_on(const std::string& testbed, std::size_t sites,
                                  const std::vector<std::pair<SiteId, SiteId>>& sends) {
  const ClusterConfig config = test_cluster(sites, 1, LocalProtocol::kSingle);
  EventQueue events;
  std::vector<Duration> arrivals;
  Network network(config, events, Random(1),
                  [&](ServerId, ServerId, const Frame&) { arrivals.push_back(events.now()); });
  network.use_testbed(make_testbed(testbed, 5, {50ms, 8'000'000, 0}).value());
  const auto frame = std::make_shared<const Bytes>(996, 'x');
  for (const auto& [from, to] : sends) network.send({from, 0}, {to, 0}, frame);
  events.run_until(1s);
  return arrivals;
}

using Arrivals = std::vector<Duration>;

TEST(Testbed, PairsOfPlacesDoNotDelayEachOther) {
  EXPECT_EQ(arrivals_on("pairs", 5, {{0, 1}, {0, 2}, {1, 0}}), (Arrivals{51ms, 51ms, 51ms}));
}

TEST(Testbed, AllThatAPlaceSendsSharesItsUplink) {
  EXPECT_EQ(arrivals_on("uplinks", 5, {{0, 1}, {0, 2}, {1, 0}}), (Arrivals{51ms, 51ms, 52ms}));
}

TEST(Testbed, SitesInOnePlaceShareItsLinksAndHaveALocalNetwork) {
  EXPECT_EQ(arrivals_on("pairs", 16, {{0, 1}, {5, 6}, {0, 15}}), (Arrivals{108us, 51ms, 52ms}));
}

TEST(Testbed, TheCoastsOfCairnShareOneLink) {
  EXPECT_EQ(arrivals_on("cairn", 5, {{0, 2}, {1, 4}, {0, 1}}),
            (Arrivals{2080us, 42301us, 46602us}));
}

TEST(Testbed, PlanetLabHasTheExtremesOfThePapers) {
  const Testbed testbed = make_testbed("planetlab", 5, {}).value();
  EXPECT_EQ(testbed.worst_link().latency, 289ms);
  EXPECT_EQ(testbed.worst_link().rate_bits_per_s, 405'000U);
  EXPECT_EQ(testbed.route({3, 0}, {0, 0}).latency, 59ms);
  EXPECT_FALSE(make_testbed("planetlab", 3, {}).ok());
}

}  // namespace
}  // namespace steward::sim
