#include "sim/checks/answer_bound.h"

#include <gtest/gtest.h>

#include <memory>

#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"

namespace steward::sim {
namespace {

class AnswerBoundCase : public testing::Test {
 protected:
  bool holds_under_load() {
    world_->start_clients();
    AnswerBound bound(*world_, 5s);
    for (; world_->now() < 20s; world_->run_for(100ms)) {
      if (!bound.holds_for({0, 1, 2})) return false;
    }
    return true;
  }

  static WorldOptions light_load() {
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = 500ms;
    return options;
  }

  std::unique_ptr<World> world_ =
      World::make(test_cluster(3, 1, LocalProtocol::kSingle), light_load()).value();
};

TEST_F(AnswerBoundCase, FailsIfALevelSiteLeavesItsUserWaiting) {
  expect_violation("progress: a user of site 2 has waited");
  world_->run_for(1s);
  world_->client_pool().disconnect(world_->chain().current().member({2, 0}).key);
  EXPECT_FALSE(holds_under_load());
}

TEST_F(AnswerBoundCase, DoesNotApplyToASiteThatIsBehind) {
  world_->run_for(1s);
  world_->inject(CutSite{2, true});
  EXPECT_TRUE(holds_under_load());
  EXPECT_EQ(world_->clients(2).waiting_since(), 1s);
}

TEST_F(AnswerBoundCase, DoesNotApplyWhileNothingIsOrdered) {
  world_->inject(CutSite{0, true});
  world_->inject(CutSite{1, true});
  EXPECT_TRUE(holds_under_load());
  EXPECT_EQ(world_->clients(2).waiting_since(), 0s);
}

}  // namespace
}  // namespace steward::sim
