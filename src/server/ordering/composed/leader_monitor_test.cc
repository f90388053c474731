#include "server/ordering/composed/leader_monitor.h"

#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class LeaderMonitorTest : public ComposedPartTest {
 protected:
  LeaderMonitorTest() {
    enqueue(update(1));
    monitor_.finish_step(false);
    EXPECT_FALSE(tick(false));  // The first tick only notices the queue.
  }

  bool tick(bool others_are_served, bool lags = false) {
    if (others_are_served) ++now_.committed;
    const bool suspects = monitor_.on_timer(now_, 0ms, !lags);
    monitor_.finish_step(false);
    monitor_.check_invariants();
    return suspects;
  }
  // The number of ticks until the leader is suspected, or -1.
  std::int64_t ticks_until_suspicion(bool others_are_served, bool lags = false) {
    for (std::int64_t ticks = 1; ticks <= 2 * fair_ticks(); ++ticks) {
      if (tick(others_are_served, lags)) return ticks;
    }
    return -1;
  }
  std::int64_t fair_ticks() const { return epoch_.cluster.timeouts.fair / monitor_.tick(); }

  agreement::Progress now_;
  ShownEvents shown_events_{queue_, box_};
  LeaderMonitor monitor_{epoch_, queue_, transit_, shown_events_, box_};
};

TEST_F(LeaderMonitorTest, TellsTheSiteAtOnceIfNothingIsOrdered) {
  tick(false);
  const step::Outgoing shared = take_sent(wire::KIND_FORWARD).at(0);
  EXPECT_EQ(shared.to, box_.others());
  EXPECT_TRUE(body_of<wire::Forward>(shared).overdue());
  tick(false);
  EXPECT_TRUE(box_.output().sends.empty());
}

TEST_F(LeaderMonitorTest, SuspectsALeaderThatServesOnlyOthers) {
  EXPECT_EQ(ticks_until_suspicion(true), fair_ticks());
}

TEST_F(LeaderMonitorTest, LeavesASilentLeaderToTheCoreAndSuspectsNobodyWhileItLags) {
  EXPECT_EQ(ticks_until_suspicion(false), -1);
  EXPECT_EQ(ticks_until_suspicion(true, true), -1);
}

TEST_F(LeaderMonitorTest, GivesANewLeaderWhatWaits) {
  monitor_.on_new_view(2);
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).at(0).to, (std::vector<ServerId>{{0, 2}}));
}

}  // namespace
}  // namespace steward::ordering
