#include "protocol/steward/time_outs.h"

#include <gtest/gtest.h>

namespace steward::hierarchy {
namespace {

class TimeOutsTest : public testing::Test {
 protected:
  static Options options() {
    Options options;
    options.sites.assign(3, Quorums{4, 1, true});
    options.t1 = 400ms;
    options.t1_cap = 1s;
    return options;
  }
  // What the timer is set to by a step; nullopt: it is cancelled or left alone.
  std::optional<Duration> follow(TimeOuts::Timer timer) {
    Actions actions;
    context_.out = &actions;
    time_outs_.follow(false);
    for (const auto& change : actions.timers) {
      if (change.timer == timer) return change.after;
    }
    return std::nullopt;
  }

  Context context_{options()};
  TimeOuts time_outs_{context_};
};

// Long enough for each site to go through f faulty representatives and find a correct one.
TEST_F(TimeOutsTest, EachHoldsEnoughOfTheOneBefore) {
  EXPECT_EQ(time_outs_.t1(), 400ms);
  EXPECT_EQ(time_outs_.t2(), 3 * 400ms + 100ms);
  EXPECT_EQ(time_outs_.t3(), 4 * 1300ms + 100ms);
}

TEST_F(TimeOutsTest, DoubleWithEachRoundOfLeaderSites) {
  for (const auto& [view, t1] :
       {std::pair{View{2}, 400ms}, {3, 800ms}, {6, 1000ms}, {60, 1000ms}}) {
    context_.views.now.global = view;
    EXPECT_EQ(time_outs_.t1(), t1) << view;
  }
}

// Else leaders would be given ever more time, over the years.
TEST_F(TimeOutsTest, AreShortAgainOnceSomethingIsExecuted) {
  context_.views.now.global = 3;
  time_outs_.on_progress();
  (void)follow(TimeOuts::kLocal);
  EXPECT_EQ(time_outs_.t1(), 400ms);
  context_.views.now.global = 5;
  EXPECT_EQ(time_outs_.t1(), 400ms);
  context_.views.now.global = 6;
  EXPECT_EQ(time_outs_.t1(), 800ms);
}

// Until something is executed, nothing is waited for, or there is another view.
TEST_F(TimeOutsTest, StayUp) {
  context_.work_expected = true;
  EXPECT_TRUE(follow(TimeOuts::kLocal));
  const auto run_out = [this] {
    time_outs_.fired(TimeOuts::kLocal);
    EXPECT_EQ(follow(TimeOuts::kLocal), std::nullopt);
    EXPECT_TRUE(time_outs_.local_is_up());
  };
  run_out();
  time_outs_.on_progress();
  EXPECT_TRUE(follow(TimeOuts::kLocal));
  EXPECT_FALSE(time_outs_.local_is_up());
  run_out();
  ++context_.views.now.local;
  EXPECT_TRUE(follow(TimeOuts::kLocal));
  run_out();
  context_.work_expected = false;
  EXPECT_EQ(follow(TimeOuts::kLocal), std::nullopt);
  EXPECT_FALSE(time_outs_.local_is_up());
  time_outs_.fired(TimeOuts::kLocal);  // it was on its way
  EXPECT_FALSE(time_outs_.local_is_up());
}

TEST_F(TimeOutsTest, RunWhileWorkIsKnownAndBeginAnewWithProgress) {
  EXPECT_EQ(follow(TimeOuts::kLocal), std::nullopt);
  context_.work_expected = true;
  EXPECT_EQ(follow(TimeOuts::kLocal), time_outs_.t2()) << "in the leader site";
  EXPECT_EQ(follow(TimeOuts::kGlobal), std::nullopt) << "it runs already";
  time_outs_.on_progress();
  EXPECT_EQ(follow(TimeOuts::kGlobal), time_outs_.t3());
  context_.views.now.global = 1;
  EXPECT_EQ(follow(TimeOuts::kLocal), time_outs_.t1()) << "another site leads";
}

TEST_F(TimeOutsTest, OnlyWhatTheRepresentativeBringsRestartsItsTimer) {
  context_.views.now.global = 1;
  context_.work_expected = true;
  ASSERT_EQ(follow(TimeOuts::kLocal), time_outs_.t1());
  context_.history.skip_to(5);
  time_outs_.on_progress();
  EXPECT_EQ(follow(TimeOuts::kLocal), std::nullopt);
  context_.brought = 5;
  time_outs_.on_progress();
  EXPECT_EQ(follow(TimeOuts::kLocal), time_outs_.t1());
}

}  // namespace
}  // namespace steward::hierarchy
