#include "search.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace steward::schedules {
namespace {

// A counter below 20. Adding 2 or 6 is free, and adding 1 or 9 is a fault.
struct SmallCounter final : System {
  State initial() override { return {0}; }
  std::vector<Move> free_moves(const State& /*state*/) override { return {2, 6}; }
  std::vector<Move> faults(const State& /*state*/) override { return {1, 9}; }
  std::optional<State> apply(const State& state, Move move) override {
    const Id sum = state[0] + move;
    if (sum == aborts_at) std::abort();
    if (sum >= 20) return std::nullopt;
    return State{sum};
  }
  void check(const State& state) override {
    if (state[0] == forbidden) throw Violation("The number is forbidden.");
  }
  std::string describe_move(const State& /*before*/, Move move) const override {
    return "add " + std::to_string(move);
  }
  std::string describe_state(const State& state) const override {
    return "is " + std::to_string(state[0]);
  }

  Id forbidden = 99;
  Id aborts_at = 99;
};

TEST(Search, CountsEachStateOnceWithinTheLimitOfFaults) {
  SmallCounter counter;
  const Outcome even = search(counter, {.faults = 0});
  EXPECT_EQ(even.states, 10U);
  EXPECT_FALSE(even.is_closed);
  const Outcome all = search(counter, {});
  EXPECT_EQ(all.states, 20U);
  EXPECT_TRUE(all.is_closed);
  EXPECT_EQ(all.failure, "");
}

TEST(Search, ReportsTheFewestFaultsAndThenTheFewestMoves) {
  SmallCounter counter;
  counter.forbidden = 15;
  EXPECT_EQ(search(counter, {}).failure,
            "The number is forbidden.\nThe schedule is:\n     is 0\n"
            "  1. add 9\n     is 9\n  2. add 6\n     is 15\n");
  counter.forbidden = 18;
  EXPECT_TRUE(search(counter, {}).failure.ends_with("3. add 6\n     is 18\n"));
}

TEST(Search, FailsAtTheLimitOfStates) {
  SmallCounter counter;
  EXPECT_TRUE(search(counter, {.states = 5}).failure.starts_with("The search found more than 5"));
}

TEST(SearchDeathTest, PrintsTheScheduleOfAnAbort) {
  SmallCounter counter;
  counter.aborts_at = 12;
  EXPECT_DEATH(search(counter, {}), "1. add 6.*2. add 6");
}

}  // namespace
}  // namespace steward::schedules
