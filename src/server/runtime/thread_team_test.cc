#include "server/runtime/thread_team.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <numeric>

#include "server/runtime/protocol_loop.h"
#include "server/runtime/testing/fake_network.h"

namespace steward::runtime {
namespace {

// Counts events that another thread waits for.
class Signal {
 public:
  void give() {
    const std::lock_guard lock(mutex_);
    ++count_;
    given_.notify_all();
  }
  bool take() {
    std::unique_lock lock(mutex_);
    if (!given_.wait_for(lock, 20s, [this] { return count_ > 0; })) return false;
    --count_;
    return true;
  }

 private:
  std::mutex mutex_;
  std::condition_variable given_;
  int count_ = 0;
};

class ThreadTeamTest : public testing::Test {
 protected:
  void SetUp() override { team_.start(network_); }
  void TearDown() override { team_.stop(); }

  // A task that does not end before `released_`.
  ThreadTeam::Task blocking_task() {
    return [this] {
      begun_.give();
      released_.wait();
    };
  }

  Signal begun_;
  Signal done_;
  std::promise<void> release_;
  const std::shared_future<void> released_ = release_.get_future();
  std::vector<ProtocolLoop::TimerId> fired_;
  FakeNetwork network_;
  ThreadTeam team_;
  ProtocolLoop loop_{team_, [this](ProtocolLoop::TimerId timer) {
                       fired_.push_back(timer);
                       done_.give();
                     }};
  ThreadTeam::Queue disk_{team_, 1};
  ThreadTeam::Queue pool_{team_, 3};
};

TEST_F(ThreadTeamTest, LaterTasksOfAPoolDoNotHideOneThatHangs) {
  pool_.post(blocking_task());
  EXPECT_TRUE(begun_.take());
  const auto oldest = pool_.running_task();
  pool_.post(blocking_task());
  pool_.post([this] { done_.give(); });
  EXPECT_TRUE(done_.take());
  EXPECT_EQ(pool_.running_task(), oldest);
  release_.set_value();
}

TEST_F(ThreadTeamTest, APollCountsAsWorkOnlyWhileOutputWaitsForIt) {
  network_.arrive(blocking_task());
  EXPECT_TRUE(begun_.take());
  EXPECT_FALSE(team_.awaited_poll());
  network_.send([this] { done_.give(); });
  EXPECT_TRUE(team_.awaited_poll());
  release_.set_value();
  EXPECT_TRUE(done_.take());
  EXPECT_FALSE(team_.awaited_poll());
}

// The system may interrupt any one attempt for so long that a second thread steps in.
TEST_F(ThreadTeamTest, OneThreadCarriesAMessageFromTheSocketThroughTheDiskAndBack) {
  std::thread::id receiver;
  std::atomic<int> others = 1;
  const auto visit = [&] { others += std::this_thread::get_id() == receiver ? 0 : 1; };
  const auto send = [&] {
    visit();
    done_.give();
  };
  const auto write = [&] {
    visit();
    network_.send(send);
  };
  const auto step = [&] {
    visit();
    disk_.post(write);
  };
  for (int attempt = 0; attempt < 1000 && others > 0; ++attempt) {
    others = 0;
    network_.arrive([&] {
      receiver = std::this_thread::get_id();
      loop_.post(step);
    });
    ASSERT_TRUE(done_.take());
  }
  EXPECT_EQ(others, 0);
}

TEST_F(ThreadTeamTest, ABlockedDiskStopsNeitherTheNetworkNorStepsNorTimers) {
  // A thread that is still starting would serve the network without being called.
  std::this_thread::sleep_for(100ms);
  network_.arrive([this] { disk_.post(blocking_task()); });
  EXPECT_TRUE(begun_.take());
  network_.arrive([this] { loop_.post([this] { loop_.set_timer(7, 1ms); }); });
  EXPECT_TRUE(done_.take());
  release_.set_value();
}

TEST_F(ThreadTeamTest, TheNetworkIsServedWhileEveryQueueIsBlockedAtItsFullWidth) {
  network_.arrive([this] {
    for (ThreadTeam::Queue* queue : {&disk_, &pool_, &pool_, &pool_}) queue->post(blocking_task());
    loop_.post(blocking_task());
  });
  for (int task = 0; task < 5; ++task) EXPECT_TRUE(begun_.take());
  network_.arrive([this] { done_.give(); });
  EXPECT_TRUE(done_.take());
  release_.set_value();
}

// A step waits in this way when the log writer's queue is full.
TEST_F(ThreadTeamTest, ATaskMayWaitForOneThatItHasPosted) {
  loop_.post([this] {
    disk_.post([this] { begun_.give(); });
    EXPECT_TRUE(begun_.take());
    done_.give();
  });
  EXPECT_TRUE(done_.take());
}

TEST_F(ThreadTeamTest, EndlessOutputAndEndlessTasksStarveNobody) {
  std::function<void()> send = [&] { network_.send(send); };
  std::function<void()> verify = [&] { pool_.post(verify); };
  send();
  verify();
  network_.arrive([this] { loop_.post([this] { loop_.set_timer(1, 1ms); }); });
  EXPECT_TRUE(done_.take());
  team_.stop();
}

TEST_F(ThreadTeamTest, AQueueOfWidthOneRunsItsTasksInOrderAndOneAtATime) {
  std::vector<int> expected(20'000);
  std::iota(expected.begin(), expected.end(), 0);
  std::vector<int> order;
  for (const int number : expected) {
    loop_.post([&order, number] { order.push_back(number); });
    pool_.post([] {});
  }
  loop_.post([this] { done_.give(); });
  ASSERT_TRUE(done_.take());
  EXPECT_EQ(order, expected);
}

TEST_F(ThreadTeamTest, TimersFireInOrderUnlessTheyAreCancelledOrMoved) {
  loop_.post([this] {
    loop_.set_timer(1, 3600s);
    loop_.set_timer(2, 0ms);
    loop_.set_timer(3, 0ms);
    loop_.set_timer(4, 1ms);
    loop_.set_timer(1, 30ms);
    loop_.set_timer(2, std::nullopt);
    loop_.set_timer(3, 3600s);
  });
  ASSERT_TRUE(done_.take() && done_.take());
  loop_.stop();
  EXPECT_EQ(fired_, (std::vector<ProtocolLoop::TimerId>{4, 1}));
}

// The poll began without a deadline, so the watcher has to ring this alarm.
TEST_F(ThreadTeamTest, AnAlarmRingsAlthoughAnotherThreadIsPolling) {
  loop_.post([this] {
    std::this_thread::sleep_for(200ms);
    loop_.set_timer(1, 200ms);
  });
  EXPECT_TRUE(done_.take());
}

TEST(Crowding, FollowsTheShareOfForcedSwitchesInEachPeriod) {
  Crowding::Switches switches;
  Crowding crowding([&switches] { return switches; });
  auto now = ThreadTeam::Clock::now();
  const auto is_crowded_after = [&](Duration time, std::int64_t forced) {
    switches = {switches.voluntary + 100, switches.forced + forced};
    crowding.look(now += time);
    return crowding.is_crowded();
  };
  EXPECT_FALSE(is_crowded_after(Crowding::kPeriod, 2));
  EXPECT_FALSE(is_crowded_after(Crowding::kPeriod / 2, 20));
  EXPECT_TRUE(is_crowded_after(Crowding::kPeriod / 2, 20));
  EXPECT_FALSE(is_crowded_after(Crowding::kPeriod, 2));
}

TEST(Crowding, ABlockedDiskStillDoesNotStopTheNetwork) {
  Signal events;
  std::promise<void> release;
  const std::future<void> released = release.get_future();
  FakeNetwork network;
  int forced = 0;
  ThreadTeam team{Crowding([&forced] { return Crowding::Switches{0, ++forced}; })};
  ThreadTeam::Queue disk(team, 1);
  team.start(network);
  std::this_thread::sleep_for(100ms);
  network.arrive([&] {
    disk.post([&] {
      events.give();
      released.wait();
    });
  });
  EXPECT_TRUE(events.take());
  network.arrive([&] { events.give(); });
  EXPECT_TRUE(events.take());
  release.set_value();
  team.stop();
}

TEST_F(ThreadTeamTest, AQueueShowsItsRunningTaskAndStopsAfterIt) {
  bool has_run_next = false;
  EXPECT_FALSE(loop_.running_task());
  loop_.post(blocking_task());
  loop_.post([&] { has_run_next = true; });
  EXPECT_TRUE(begun_.take());
  EXPECT_TRUE(loop_.running_task());
  EXPECT_FALSE(loop_.stop_within(1ms));
  release_.set_value();
  EXPECT_TRUE(loop_.stop_within(90s));
  EXPECT_FALSE(loop_.running_task());
  loop_.post([&] { has_run_next = true; });
  disk_.post([this] { done_.give(); });
  EXPECT_TRUE(done_.take());
  EXPECT_FALSE(has_run_next);
}

}  // namespace
}  // namespace steward::runtime
