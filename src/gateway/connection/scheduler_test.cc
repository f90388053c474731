#include "gateway/connection/scheduler.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

namespace steward::gateway {
namespace {

constexpr kv::Load kSmall{30, 1, 0};
constexpr kv::Load kOneRead{30, 1, 1};
constexpr kv::Load kMegabyte{1'000'000, 2, 0};
constexpr kv::Load kPipeline{20'000, 500, 0};

std::size_t let_leave(Scheduler& scheduler, Duration now) {
  std::size_t count = 0;
  while (scheduler.next(now)) ++count;
  return count;
}

TEST(Scheduler, WhatIsUnderWayIsBoundedAndOthersHaveRoom) {
  for (const auto& [load, most] :
       {std::pair{kMegabyte, 3U}, {kPipeline, 65U}, {{99, 9, 0}, 904U}}) {
    Scheduler scheduler;
    for (Scheduler::Id id = 0; id < 3000; ++id) scheduler.add(id, true, load, 0s);
    EXPECT_EQ(let_leave(scheduler, 0s), most);
    scheduler.add(3000, true, kSmall, 0s);
    scheduler.add(3001, false, kPipeline, 0s);
    EXPECT_EQ(let_leave(scheduler, 0s), 2U);
    scheduler.forget(0);
    scheduler.forget(most);
    EXPECT_FALSE(scheduler.next(0s)) << "what has left counts until it ends";
    scheduler.answered(0, 5, 1s);
    scheduler.answered(3000, 5, 1s);
    scheduler.answered(3001, 5, 1s);
    EXPECT_EQ(scheduler.next(1s), most + 1);
  }
}

TEST(Scheduler, QueriesAreStalledIfOneIsOldAndNoneIsAnswered) {
  Scheduler scheduler;
  scheduler.add(0, true, kSmall, 0s);
  EXPECT_EQ(let_leave(scheduler, 0s), 1U);
  EXPECT_FALSE(scheduler.are_queries_stalled(20s)) << "a site that is cut off still answers reads";
  scheduler.add(1, false, kSmall, 20s);
  scheduler.add(2, false, kSmall, 20s);
  EXPECT_EQ(let_leave(scheduler, 20s), 2U);
  EXPECT_FALSE(scheduler.are_queries_stalled(29s));
  EXPECT_TRUE(scheduler.are_queries_stalled(30s));
  scheduler.answered(2, 5, 31s);
  EXPECT_FALSE(scheduler.are_queries_stalled(32s));
}

TEST(Scheduler, FastLinksRaiseNoLimitOnReservations) {
  for (const bool is_update : {false, true}) {
    Scheduler scheduler;
    scheduler.set_window_scale(4);
    for (Scheduler::Id id = 0; id < 20; ++id) scheduler.add(id, is_update, {30, 1, 1, 1 << 20}, 0s);
    EXPECT_EQ(let_leave(scheduler, 0s), 3U);
    scheduler.answered(0, 5, 1s);
    EXPECT_EQ(let_leave(scheduler, 1s), 1U);
  }
}

TEST(Scheduler, AnswersAreExpectedToBeLikeTheLast) {
  for (const auto& [bytes, then] : {std::pair{500'000U, 6U}, {10U, 256U}}) {
    Scheduler scheduler;
    for (Scheduler::Id id = 0; id < 1000; ++id) scheduler.add(id, false, kOneRead, 0s);
    ASSERT_EQ(let_leave(scheduler, 0s), 11U);
    for (Scheduler::Id id = 0; id < 11; ++id) scheduler.answered(id, bytes, 1ms);
    EXPECT_EQ(let_leave(scheduler, 1ms), then);
    EXPECT_EQ(scheduler.values_at_once(0) == 2, bytes > 10);
  }
}

TEST(Scheduler, WhoWaitsFailsOnlyWhenNobodyIsAnswered) {
  Scheduler scheduler;
  for (Scheduler::Id id = 0; id < 10; ++id) scheduler.add(id, true, kMegabyte, 0s);
  for (Scheduler::Id id = 10; id < 15; ++id) scheduler.add(id, false, kMegabyte, 0s);
  let_leave(scheduler, 0s);
  scheduler.answered(0, 5, 59s);
  EXPECT_TRUE(scheduler.failed(1, 60s).empty());
  scheduler.answered(10, 5, 99s);
  EXPECT_EQ(scheduler.failed(2, 100s).size(), 7U);
  EXPECT_EQ(scheduler.waiting(), 2U) << "reads go on";
}

TEST(Scheduler, TheRecordOfAJobLeavesAfterTheOtherWaitersHaveFailed) {
  Scheduler scheduler;
  for (Scheduler::Id id = 0; id < 10; ++id) scheduler.add(id, true, kMegabyte, 0s, id == 7);
  let_leave(scheduler, 0s);
  EXPECT_EQ(scheduler.failed(0, 60s), (std::vector<Scheduler::Id>{3, 4, 5, 6, 8, 9}));
  EXPECT_EQ(scheduler.next(60s), 7U);
}

TEST(Scheduler, HeavyOnesPauseAfterTheyHaveSlowedALightOne) {
  Scheduler scheduler;
  for (const Duration now : {0ms, 1ms}) {
    scheduler.add(0, true, kSmall, now);
    let_leave(scheduler, now);
    scheduler.answered(0, 5, now + 1ms);
  }
  scheduler.add(0, true, kSmall, 2ms);
  for (Scheduler::Id id = 1; id < 20; ++id) scheduler.add(id, true, kMegabyte, 2ms);
  ASSERT_EQ(let_leave(scheduler, 2ms), 4U);
  for (Scheduler::Id id = 0; id <= 3; ++id) scheduler.answered(id, 5, 102ms);
  scheduler.add(0, true, kSmall, 102ms);
  EXPECT_EQ(let_leave(scheduler, 102ms), 1U);
  EXPECT_EQ(scheduler.wake_at(102ms), 302ms);
  EXPECT_EQ(let_leave(scheduler, 302ms), 3U);
}

TEST(Scheduler, AConnectionThatHasStoppedBeingHeavyIsProtectedAgain) {
  Scheduler scheduler;
  Duration now = 0s;
  for (; now < 5s; now += 100ms) {
    scheduler.add(0, true, now == 0s ? kMegabyte : kSmall, now);
    let_leave(scheduler, now);
    scheduler.answered(0, 5, now + 1ms);
  }
  scheduler.add(0, true, kSmall, now);
  for (Scheduler::Id id = 1; id < 20; ++id) scheduler.add(id, true, kMegabyte, now);
  let_leave(scheduler, now);
  scheduler.answered(0, 5, now + 100ms);
  EXPECT_EQ(scheduler.wake_at(now + 100ms), now + 300ms);
}

// One request that has to leave at once.
void ask_alone(Scheduler& scheduler, Scheduler::Id id, const kv::Load& load, Duration takes,
               Duration& now) {
  scheduler.add(id, false, load, now);
  ASSERT_EQ(scheduler.next(now), id);
  scheduler.answered(id, 5, now += takes);
}

TEST(Scheduler, NobodyPausesForItself) {
  Scheduler scheduler;
  Duration now = 1s;
  for (int i = 0; i < 9; ++i) ask_alone(scheduler, 0, kOneRead, 1ms, now);
  for (int i = 0; i < 100; ++i) {
    ASSERT_NO_FATAL_FAILURE(ask_alone(scheduler, 0, {300, 10, 10}, 5ms, now));
    ask_alone(scheduler, 0, kOneRead, 2ms, now);
    ask_alone(scheduler, 0, kOneRead, 2ms, now);
  }
}

TEST(Scheduler, ConnectionsThatMixSizesDoNotPauseEachOther) {
  Scheduler scheduler;
  for (Scheduler::Id round = 0; round < 100; ++round) {
    // The connections take turns to send one heavy request, which slows all the others.
    const Duration now = static_cast<int>(round) * 100ms;
    const bool has_heavy = round % 2 == 0;
    for (Scheduler::Id id = 0; id < 10; ++id) {
      const bool heavy = round == 0 || (has_heavy && id == round / 2 % 10);
      scheduler.add(id, true, heavy ? kv::Load{10'000, 1, 0} : kSmall, now);
    }
    ASSERT_EQ(let_leave(scheduler, now), 10U);
    const Duration end = now + (has_heavy ? 20ms : 1ms);
    for (Scheduler::Id id = 0; id < 10; ++id) scheduler.answered(id, 5, end);
    scheduler.add(10, true, kMegabyte, end);
    ASSERT_EQ(scheduler.wake_at(end), std::nullopt) << round;
    scheduler.forget(10);
  }
}

// Clients that ask again and again, of a distant cluster that works on one request at a time.
class Model {
 public:
  struct Kind {
    kv::Load load;
    Duration work;
    std::size_t answer = 5;
    Duration thinks{};
  };

  explicit Model(Duration distance) : distance_(distance) {}

  void add(int count, const Kind& kind, Duration from = 0s) {
    for (int i = 0; i < count; ++i) {
      ask(users_.size(), from);
      users_.push_back({kind, {}, {}});
    }
  }

  void run(Duration end) {
    while (!events_.empty() && events_.begin()->first < end) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
      while (const auto id = scheduler_.next(now_)) serve(*id);
      const auto wake = scheduler_.wake_at(now_);
      if (wake && !events_.contains(*wake)) events_.emplace(*wake, [] {});
    }
  }

  std::size_t answers(Scheduler::Id id) const { return users_[id].waits.size(); }
  double median_ms(Scheduler::Id id) {
    std::ranges::sort(users_[id].waits);
    return to_ms(users_[id].waits.at(answers(id) / 2));
  }

 private:
  struct User {
    Kind kind;
    Duration asked;
    std::vector<Duration> waits;
  };

  void ask(Scheduler::Id id, Duration when) {
    events_.emplace(when, [this, id] {
      users_[id].asked = now_;
      scheduler_.add(id, true, users_[id].kind.load, now_);
    });
  }

  void serve(Scheduler::Id id) {
    busy_until_ = std::max(busy_until_, now_) + users_[id].kind.work;
    events_.emplace(busy_until_ + distance_, [this, id] {
      User& user = users_[id];
      scheduler_.answered(id, user.kind.answer, now_);
      user.waits.push_back(now_ - user.asked);
      ask(id, now_ + user.kind.thinks + 50us);
    });
  }

  const Duration distance_;
  Scheduler scheduler_;
  std::vector<User> users_;
  std::multimap<Duration, std::function<void()>> events_;
  Duration now_{};
  Duration busy_until_{};
};

TEST(Scheduler, ALightClientWaitsAtMostFourTimesAsLongAndNobodyStarves) {
  const Model::Kind kinds[] = {
      {kMegabyte, 60ms}, {kPipeline, 10ms}, {kOneRead, 8ms, 500'000}, {{500, 16'384, 1}, 200ms}};
  for (const Model::Kind& heavy : kinds) {
    for (const Duration distance : {2ms, 100ms}) {
      for (const Duration thinks : {0ms, 20ms, 100ms}) {
        SCOPED_TRACE(testing::Message()
                     << to_ms(heavy.work) << " " << to_ms(distance) << " " << to_ms(thinks));
        Model model(distance);
        model.add(40, heavy);
        model.add(1, {kSmall, 1ms, 5, thinks}, 1s);
        model.run(120s);
        EXPECT_LE(model.median_ms(40), 4 * to_ms(distance + 1ms));
        for (Scheduler::Id id = 0; id < 40; ++id) ASSERT_GE(model.answers(id), 2U);
      }
    }
  }
}

TEST(Scheduler, NobodyIsHeldWhereNobodyIsHarmed) {
  Model alike(2ms);
  alike.add(40, {kMegabyte, 50ms});
  alike.add(1, {kSmall, 0ms, 5, 1s});  // too rare to wait for
  alike.run(60'100ms);
  EXPECT_EQ(alike.answers(39), 30U);
  Model far(100ms);
  far.add(50, {kPipeline, 100us});
  far.add(1, {kSmall, 100us}, 1s);
  far.run(60s);
  EXPECT_GE(far.answers(0), 580U);
}

TEST(Scheduler, SharesAreOfCost) {
  Model model(2ms);
  model.add(40, {kMegabyte, 50ms});
  model.add(1, {{50'000, 1, 0}, 2ms});
  model.run(60s);
  EXPECT_GE(model.answers(40), 4 * model.answers(0));
}

}  // namespace
}  // namespace steward::gateway
