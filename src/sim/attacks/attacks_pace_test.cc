#include "sim/attacks/attacks_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class TimingAttack : public WorldCase {
 protected:
  TimingAttack() { make(test_cluster(1, 4), 4, 50ms); }

  Insight insight() {
    return {world_->cluster(), [this](Duration delay, std::function<void()> work) {
              world_->after(delay, std::move(work));
            }};
  }
};

TEST_F(TimingAttack, ASteeredLeaderHasAConstantDebtAndKeepsItsRole) {
  world_->corrupt({{0, 0}}, work_slowly(insight(), {{Tactic::kCommits}}));
  const auto debt_ms = [this] { return to_ms(Duration(status({0, 1}).pace().debts(0).debt_us())); };
  world_->run_for(10s);
  const double before = debt_ms();
  world_->run_for(4s);
  EXPECT_GT(before, 0);
  EXPECT_NEAR(debt_ms(), before, 100);  // An unused sixteenth would repay 250 ms.
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
}

TEST_F(TimingAttack, EachTacticCostsALeaderItsRoleIfItExceedsTheAllowance) {
  for (const Tactic tactic :
       {Tactic::kProposals, Tactic::kCommits, Tactic::kTinyBatches, Tactic::kPadding}) {
    make(test_cluster(1, 4), 4, 50ms);
    world_->corrupt({{0, 0}}, work_slowly(insight(), {{tactic, 400ms}}));
    world_->run_for(5s);
    EXPECT_EQ(status({0, 2}).pace().replaced_size(), 1) << static_cast<int>(tactic);
  }
}

// The clients may leave the delayed follower before the leader has used up its budget.
TEST_F(TimingAttack, ALeaderThatDelaysOneFollowerDelaysNoClientForLong) {
  world_->corrupt({{0, 0}}, work_slowly(insight(), {{Tactic::kOneFollower, 400ms}}));
  world_->run_for(1s);
  EXPECT_GT(std::ranges::max(world_->clients(0).update_latencies()), 400ms);
  expect_live(4s, 250);
}

TEST_F(TimingAttack, FalseAlarmsReplaceNobody) {
  world_->corrupt({{0, 3}}, raise_false_alarms(insight()));
  expect_live(0s, 250);
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
}

}  // namespace
}  // namespace steward::sim
