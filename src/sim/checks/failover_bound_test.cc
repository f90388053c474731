#include "sim/checks/failover_bound.h"

#include <gtest/gtest.h>

#include <memory>

#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"

namespace steward::sim {
namespace {

class FailoverBoundCase : public testing::Test {
 protected:
  void make(std::uint32_t rules = kNewestRules) {
    WorldOptions options;
    options.rules = rules;
    options.workload.users = 1;
    options.workload.think = 500ms;
    world_ = World::make(test_cluster(3, 1, LocalProtocol::kSingle), options).value();
    world_->set_light_load(true);
    world_->run_for(1s);
  }

  bool holds_without(const std::vector<SiteId>& cut) {
    for (const SiteId site : cut) world_->inject(CutSite{site, true});
    world_->start_clients();
    FailoverBound bound(*world_, {});
    for (; world_->now() < 2 * failover_bound(*world_); world_->run_for(100ms)) {
      if (!bound.holds_for({0, 1, 2})) return false;
    }
    return true;
  }

  std::unique_ptr<World> world_;
};

TEST_F(FailoverBoundCase, FailsAndExplainsIfALevelQuorumOrdersNothing) {
  expect_violation("failover: a user of site 0 has waited");
  make();
  EXPECT_FALSE(holds_without({0, 1}));
  EXPECT_FALSE(world_->phases().back().notes.empty());
}

TEST_F(FailoverBoundCase, AllowsAFailoverAndExcusesTheSiteThatIsBehind) {
  make();
  EXPECT_TRUE(holds_without({0}));
}

TEST_F(FailoverBoundCase, DoesNotApplyToVersion8) {
  make(8);
  EXPECT_TRUE(holds_without({0, 1}));
}

TEST_F(FailoverBoundCase, AServerInAnOldViewDoesNotVote) {
  expect_violation("votes:");
  make();
  EXPECT_TRUE(demand_all_votes(*world_));
  world_->inject(CutSite{0, true});
  EXPECT_TRUE(demand_writes(*world_, {1, 2}, "without the leader site"));
  EXPECT_FALSE(demand_all_votes(*world_));
}

}  // namespace
}  // namespace steward::sim
