// No client is served much later than most: what the liveness phase of the simulator demands, and
// that it notices a leader whom nobody watches.
#include <gtest/gtest.h>

#include "sim/checks/liveness.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

// The first leader of the leading site passes over the clients there. (Those of another site would
// be served late until it is replaced: their own site would order what they ask for.)
class Fairness : public testing::Test {
 protected:
  static constexpr Duration kFair = 3s;

  // The liveness phase by the rules of `kFair`, where servers suspect such a leader after `fair`.
  // It may serve the client, but for one of its sessions.
  bool passes(std::optional<std::uint64_t> session = {}) {
    ClusterConfig config = test_cluster(3, 4);
    config.wide = wide_;
    config.timeouts.fair = kFair;
    config.timeouts.link = 1s;
    config.timeouts.client_retry = 1s;
    // Whoever is not served at all is to be found unfair, not late.
    const Duration allowance = fairness_allowance(config);
    const Demand demand{5s, progress_bound(config, 0s) + allowance, allowance};
    WorldOptions options;
    options.workload.users = 2;
    options.workload.think = 200ms;
    world_ = *World::make(config, options);
    world_->corrupt({{0, 0}}, censor_client(world_->clients(0).public_key(), session));
    world_->start_clients();
    return demand_progress(*world_, {}, demand).has_value();
  }

  WideProtocol wide_ = WideProtocol::kPaxos;
  std::unique_ptr<World> world_;
};

TEST_F(Fairness, IsKeptWhereServersReplaceALeaderThatPassesOverAClient) {
  EXPECT_TRUE(passes());
  EXPECT_GT(world_->machine({0, 1}).server().status().local_view(), 0U);
}

// Such as one user of a gateway: its other users are served at once.
TEST_F(Fairness, IsKeptWhereServersReplaceALeaderThatPassesOverASession) {
  EXPECT_TRUE(passes(1));
  EXPECT_GT(world_->machine({0, 1}).server().status().local_view(), 0U);
}

TEST_F(Fairness, IsKeptWhereServersReplaceARepresentativeThatPassesOverAClient) {
  wide_ = WideProtocol::kSteward;
  EXPECT_TRUE(passes());
  EXPECT_GT(world_->machine({0, 1}).server().status().local_view(), 0U);
}

// The wide area orders so little that every update of another site becomes late, and so has
// priority. The leader site's own updates never become late by waiting.
TEST(FairnessUnderOverload, EverySiteGetsItsShare) {
  ClusterConfig config = test_cluster(3, 3, LocalProtocol::kPaxos);
  config.ordering.wide_window = 1;
  config.ordering.max_proposal_items = 1;
  config.timeouts.client_retry = 500ms;
  WorldOptions options;
  options.workload.users = 12;
  options.workload.read_percent = 0;
  const auto world = *World::make(config, options);
  world->start_clients();
  world->run_for(20s);
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    EXPECT_GT(world->clients(site).update_latencies().size(),
              world->checker().updates_executed() / 5)
        << "site " << site;
  }
  EXPECT_EQ(world->machine({0, 0}).server().status().wide_view(), 0U);
}

}  // namespace
}  // namespace steward::sim
