#include "client/window_choice.h"

#include <gtest/gtest.h>

namespace steward::client {
namespace {

class WindowChoiceTest : public testing::Test {
 protected:
  static constexpr UnixMs kStart = 1'700'000'000'000;
  static constexpr Duration kMargin = 3s;

  WindowChoiceTest() { choice_.observe(kStart, now_); }

  UnixMs true_time() const { return kStart + static_cast<UnixMs>(now_ / 1ms); }
  wire::WriteWindow window() const { return choice_.window_for(now_, kMargin); }
  // It returns whether a write that is ordered after `delay` is executed.
  bool write(Duration delay) {
    const Duration asked_at = now_;
    const wire::WriteWindow chosen = window();
    now_ += delay;
    const UnixMs agreed = stuck_at_.value_or(true_time());
    choice_.on_answer(chosen, asked_at, agreed, now_);
    return chosen.contains(agreed);
  }

  WindowChoice choice_;
  Duration now_{0};
  std::optional<UnixMs> stuck_at_;
};

TEST_F(WindowChoiceTest, AStaleAnswerAfterAStallDoesNotResetTheStamp) {
  for (; now_ < 200s; now_ += 1s) choice_.observe(kStart, now_);
  choice_.observe(kStart + 1000, now_);
  EXPECT_EQ(window().stamp, true_time());
}

TEST_F(WindowChoiceTest, AnEstimateThatIsAheadIsForgotten) {
  for (; now_ < 70s; now_ += 1s) choice_.observe(true_time() - 2000, now_);
  EXPECT_EQ(window().stamp, true_time() - 2000);
}

TEST_F(WindowChoiceTest, OneOutageWidensNothing) {
  const wire::WriteWindow old = window();
  for (now_ = 20s; now_ < 30s; now_ += 1s) choice_.on_answer(old, 0s, true_time(), now_);
  EXPECT_TRUE(write(100ms));
  now_ += 60s;
  EXPECT_FALSE(write(20s));
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, NeitherDoSeveralWithoutAWriteInBetween) {
  for (int outage = 0; outage < 3; ++outage, now_ += 16s) EXPECT_FALSE(write(12s));
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, AQueueThatMovesWidensTheMarginBeforeAnyRefusal) {
  const wire::WriteWindow burst = window();
  for (now_ = 100ms; now_ <= 3s; now_ += 100ms) {
    ASSERT_TRUE(burst.contains(true_time()));
    choice_.on_answer(burst, 0s, true_time(), now_);
  }
  EXPECT_EQ(window().margin_ms, 12'000U);
}

TEST_F(WindowChoiceTest, SoDoesOneThatMovesInLongBatches) {
  const wire::WriteWindow burst = window();
  for (const Duration time : {2s, 5s}) {
    EXPECT_EQ(window().margin_ms, 3000U);
    now_ = time;
    choice_.on_answer(burst, 0s, true_time(), now_);
  }
  EXPECT_EQ(window().margin_ms, 20'000U);
}

TEST_F(WindowChoiceTest, AWriteThatWaitsOnAroundAnOutageWidensNothing) {
  for (const auto& [other, own] : {std::pair{20s, 22s}, {2s, 60s}}) {
    now_ += 100s;
    const Duration asked_at = now_;
    const wire::WriteWindow old = window();
    for (const Duration wait : {other, own}) {
      now_ = asked_at + wait;
      choice_.on_answer(old, asked_at, true_time(), now_);
    }
    EXPECT_EQ(window().margin_ms, 3000U);
  }
}

TEST_F(WindowChoiceTest, AQueueOfTenSecondsCostsTwoRefusalsAndTheMarginReturns) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(write(10s), i >= 2) << i;
  EXPECT_EQ(window().margin_ms, 20'000U);
  for (int i = 0; i < 1000; ++i) EXPECT_TRUE(write(100ms));
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, SlowAnswersInARowWidenTheMarginWhileAgreedTimeLagsWithThem) {
  for (const std::uint64_t margin_ms : {3000U, 5000U}) {
    stuck_at_ = window().stamp + 2500;
    EXPECT_TRUE(write(9s));
    EXPECT_EQ(window().margin_ms, margin_ms);
  }
}

TEST_F(WindowChoiceTest, AnOutageAfterASlowAnswerWidensTheMarginOnlyForThatAnswer) {
  stuck_at_ = window().stamp;
  EXPECT_TRUE(write(6s));
  stuck_at_.reset();
  EXPECT_FALSE(write(60s));
  EXPECT_EQ(window().margin_ms, 12'000U);
}

TEST_F(WindowChoiceTest, AnOutageAfterARefusalWidensTheMarginOnlyForThatRefusal) {
  EXPECT_FALSE(write(4s));
  const Duration asked_at = now_;
  const wire::WriteWindow of_second_writer = window();
  EXPECT_FALSE(write(600s));
  choice_.on_answer(of_second_writer, asked_at, true_time(), now_);
  EXPECT_EQ(window().margin_ms, 8000U);
}

TEST_F(WindowChoiceTest, AWriteFromBeforeAnOutageThatANewOnePassesWidensNothing) {
  const wire::WriteWindow old = window();
  EXPECT_FALSE(write(600s));
  EXPECT_TRUE(write(2s));
  now_ += 100ms;
  choice_.on_answer(old, 0s, true_time(), now_);
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, AStallDoesNotConfirmItself) {
  EXPECT_FALSE(write(4s));
  stuck_at_ = true_time() + 1000;
  EXPECT_TRUE(write(600s));
  EXPECT_FALSE(write(100ms));
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, AStragglerIsNotConfirmedByALaterAnswer) {
  EXPECT_FALSE(write(4s));
  const wire::WriteWindow of_straggler = window();
  EXPECT_FALSE(write(600s));
  EXPECT_FALSE(write(9s));
  choice_.on_answer(of_straggler, 4s, true_time(), now_);
  EXPECT_EQ(window().margin_ms, 18'000U);
}

TEST_F(WindowChoiceTest, LargeWritesThatKeepTheirOwnMarginWidenNothing) {
  for (int i = 0; i < 3; ++i) {
    const wire::WriteWindow large = choice_.window_for(now_, 15s);
    now_ += 8s;
    choice_.on_answer(large, now_ - 8s, true_time(), now_);
  }
  EXPECT_EQ(window().margin_ms, 3000U);
}

TEST_F(WindowChoiceTest, AgreedTimeThatIsAYearAheadPausesWritesOnce) {
  stuck_at_ = kStart + UnixMs{365} * 86'400'000;
  int refusals = 0;
  for (int i = 0; i < 10'000; ++i) refusals += write(250ms) ? 0 : 1;
  EXPECT_LE(refusals, 2 + WindowChoice::kPatience / 250ms);
  EXPECT_TRUE(write(250ms));
}

}  // namespace
}  // namespace steward::client
