#include "sim/testing/violations.h"

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>

#include "sim/seeds.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

constexpr const char* kInnerRun = "STEWARD_TEST_INNER_RUN";

void violate_in_new_world(const std::string& what) {
  (*World::make(test_cluster(1, 4), {}))->checker().violation(what);
}

void violate_in_forked_run(bool tell) {
  RunOptions options;
  options.probe = [](World& world) { world.checker().violation("planted: in a child"); };
  (void)run_apart(test_cluster(1, 4), options, {}, tell);
}

// Replaces this process by one that runs the current test twice and prints to standard error.
void exec_current_test() {
  const std::string name = testing::UnitTest::GetInstance()->current_test_info()->name();
  const std::string filter = "--gtest_filter=Violations." + name;
  ::setenv(kInnerRun, "1", 1);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  ::execl("/proc/self/exe", "test", filter.c_str(), "--gtest_repeat=2", nullptr);
}

// Some verdicts come after the test's end, so only another process can observe them.
void expect_failing_test(const std::function<void()>& body, const std::string& output) {
  if (std::getenv(kInnerRun) != nullptr) return body();
  EXPECT_EXIT(exec_current_test(), testing::ExitedWithCode(1), output);
}

TEST(Violations, FailATestThatNeverReadsTheChecker) {
  expect_failing_test([] { violate_in_new_world("planted: unread"); }, "VIOLATION planted: unread");
}

TEST(Violations, FailATestInALaterEpochAndBesideAnotherListener) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->checker().on_violation([](const std::string& /*what*/) {});
  Checker& later = world->checker().begin_epoch(world->keys().directory, {"simulated", 1});
  EXPECT_NONFATAL_FAILURE(later.violation("planted: later"), "VIOLATION planted: later");
}

TEST(Violations, FailATestThatIgnoresAForkedRun) {
  expect_failing_test([] { violate_in_forked_run(false); }, "VIOLATION planted: in a child");
}

TEST(Violations, CountWhenTheForkedRunExitsAtOnce) {
  expect_violation("planted:");
  violate_in_forked_run(true);
}

TEST(Violations, MustOccurIfTheyAreExpected) {
  expect_failing_test([] { expect_violation("planted:"); }, "no checker has found one");
}

TEST(Violations, AreExcusedOnlyIfTheyAreOfADeclaredKind) {
  expect_violation("expected:");
  allow_violation("allowed:");
  allow_violation("absent:");
  violate_in_new_world("expected: one");
  violate_in_new_world("allowed: one");
  EXPECT_NONFATAL_FAILURE(violate_in_new_world("other: one"), "VIOLATION other: one");
}

TEST(Violations, AreNotExcusedByAnEarlierTest) {
  const auto body = [] {
    static int runs = 0;
    if (++runs == 1) allow_violation("planted:");
    violate_in_new_world("planted: run " + std::to_string(runs));
  };
  expect_failing_test(body, "VIOLATION planted: run 2");
}

}  // namespace
}  // namespace steward::sim
