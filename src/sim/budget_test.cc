#include "sim/budget.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"

namespace steward::sim {
namespace {

// The servers soon stop hearing each other, and no healing ends that.
Report run_without_quorum(RunOptions options) {
  options.duration = 100ms;
  options.bound = 3600s;
  options.world.workload.users = 1;
  options.probe = [](World& world) {
    world.network().lose([](ServerId, ServerId, const Bytes&) { return true; });
  };
  return run(test_cluster(1, 3, LocalProtocol::kPaxos), options, {}).value();
}

TEST(RunBudget, EndsAStallAndNamesThePhaseAndTheOldestRequest) {
  expect_violation("budget: the run has spent its 5000 events");
  RunOptions options;
  options.max_events = 5000;
  const Report report = run_without_quorum(options);
  EXPECT_EQ(report.events, 5000U);
  ASSERT_EQ(report.violations.size(), 1U);
  const std::string& verdict = report.violations.front();
  EXPECT_NE(verdict.find("phase 'progress'; the oldest waiting request is an update of"),
            std::string::npos)
      << verdict;
  EXPECT_NE(verdict.find("by user 0 in site 0, sent at 0."), std::string::npos) << verdict;
  EXPECT_EQ(run_without_quorum(options).violations, report.violations);
}

TEST(RunBudget, CountsBytes) {
  expect_violation("budget: the run has spent its 1000 bytes");
  RunOptions options;
  options.max_bytes = 1000;
  EXPECT_LT(run_without_quorum(options).received_bytes, 2000U);
}

TEST(RunBudget, CountsWhatTheDisksHold) {
  expect_violation("budget: the run has spent its 20000 bytes of disk");
  const auto world = World::make(test_cluster(1, 4), {}).value();
  world->start_clients();
  run_within({.events = 1 << 20, .bytes = 1 << 30, .stored_bytes = 20'000}, *world,
             [&] { world->run_for(60s); });
  EXPECT_GT(world->checker().updates_executed(), 0U);
}

TEST(RunBudget, EndsEventsThatTakeNoVirtualTime) {
  expect_violation("budget:");
  const auto world = World::make(test_cluster(1, 4), {}).value();
  std::function<void()> spin = [&] { world->after(0s, spin); };
  spin();
  run_within({.events = 100, .bytes = 1 << 20}, *world, [&] { world->run_for(1s); });
  EXPECT_EQ(world->now(), 0s);
  EXPECT_TRUE(world->checker().violations().at(0).ends_with("no request is waiting"));
}

TEST(RunBudget, GrowsWithTheRun) {
  RunOptions options;
  options.duration = 10s;
  const Budget usual = budget_of(test_cluster(3, 4), options);
  EXPECT_EQ(budget_of(test_cluster(5, 16), options).events, 5 * usual.events);
  options.duration = 100s;
  options.world.workload.users = 50;
  EXPECT_EQ(budget_of(test_cluster(3, 4), options).bytes, 100 * usual.bytes);
}

}  // namespace
}  // namespace steward::sim
