#include "server/ordering/pace/beats.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class BeatsTest : public PacePartTest {
 protected:
  std::uint64_t echo() {
    beats_.echo();
    return take_pace().at(0).second.echo().id();
  }
  void complete_echo(Duration after) {
    const std::uint64_t id = echo();
    pass(after);
    for (const ServerIndex peer : {0U, 2U}) answer_echo({0, peer}, id);
  }
  std::int64_t beats_in(Duration time) {
    const Duration before = beats_.now();
    pass(time);
    return (beats_.now() - before) / kBeat;
  }

  Beats& beats_ = shared_.beats;
};

TEST_F(BeatsTest, LastAsLongAsTheMedianEcho) {
  EXPECT_EQ(beats_in(20ms), 10);
  for (const Duration time : {5ms, 1000ms, 1ms, 10ms, 900ms}) complete_echo(time);
  EXPECT_EQ(beats_in(100ms), 10);
  for (int i = 0; i < 3; ++i) complete_echo(100us);
  EXPECT_EQ(beats_.length(), 2ms);
}

TEST_F(BeatsTest, StandStillUntilAQuorumHasAnswered) {
  const std::uint64_t id = echo();
  EXPECT_EQ(beats_in(100ms), 1);
  answer_echo({0, 3}, id);
  answer_echo({0, 3}, id);
  answer_echo({0, 2}, id - 1);
  answer_echo({1, 2}, id);
  EXPECT_EQ(beats_in(1s), 0);
  EXPECT_TRUE(beats_.is_stalled());
  EXPECT_EQ(echo(), id) << "the echo may have been lost";
  const Duration before = beats_.now();
  answer_echo({0, 2}, id);
  EXPECT_EQ(beats_.now(), before);
  EXPECT_EQ(beats_in(3 * beats_.length()), 3);
}

TEST_F(BeatsTest, StandStillWhileTheOwnTimerIsOverdue) {
  beats_.stop_at(box_.now() + 6ms);
  EXPECT_EQ(beats_in(1s), 3);
  beats_.stop_at(std::nullopt);
  EXPECT_EQ(beats_in(4ms), 2);
}

TEST_F(BeatsTest, AllowForTheDisksOfAQuorumWhateverOneServerClaims) {
  for (const auto& [claim, length] : {std::pair(~0U, 20ms), std::pair(0U, 10ms)}) {
    const std::uint64_t id = echo();
    answer_echo({0, 0}, id, claim);
    answer_echo({0, 2}, id, 15'000);
    answer_echo({0, 3}, id, 30'000);
    EXPECT_EQ(beats_.length(), length);
  }
}

TEST_F(BeatsTest, AClaimThatNobodyConfirmsCountsLittle) {
  answer_echo({0, 0}, echo(), ~0U);
  EXPECT_EQ(beats_.length(), 40ms);
}

TEST_F(BeatsTest, TheLongestEchoCountsOnlyAsFarAsRecentEventsExplainIt) {
  for (const Duration time : {0ms, 0ms, 0ms, 80ms}) complete_echo(time);
  EXPECT_EQ(beats_.length(), 2ms);
  for (const auto& [events, length] : {std::pair(200U, 5ms), std::pair(5000U, 20ms)}) {
    beats_.on_ordered(events);
    complete_echo(0ms);
    EXPECT_EQ(beats_.length(), length);
  }
  pass(2s);
  complete_echo(0ms);
  EXPECT_EQ(beats_.length(), 2ms);
}

TEST_F(BeatsTest, ABatchCausesALaterEchoAndALongEchoCausesMoreOfThem) {
  for (const auto& [echo_time, period] : {std::pair(1ms, 1000ms), std::pair(50ms, 100ms)}) {
    for (int i = 0; i < 3; ++i) complete_echo(echo_time);
    beats_.on_ordered(1);
    EXPECT_TRUE(take_pace().empty());
    const auto after = timer(step::TimerClass::kSynced, Beats::kEchoTimer);
    EXPECT_GE(after, period * 3 / 4);
    EXPECT_LE(after, period * 5 / 4);
    beats_.on_timer(Beats::kEchoTimer);
    const std::uint64_t id = take_pace().at(0).second.echo().id();
    for (const ServerIndex peer : {0U, 2U}) answer_echo({0, peer}, id);
  }
}

TEST_F(BeatsTest, SlowSharesLengthenOnlyTheBeatOfWorkThatIsSigned) {
  pass(1ms);
  box_.output().jobs.emplace_back(site::ShareJob{nullptr, 7, "statement"});
  beats_.time_work();
  pass(25ms);
  beats_.on_signing_result(site::ShareMade{0, 7, "share", {}});
  EXPECT_EQ(beats_.length(), 2ms);
  EXPECT_EQ(beats_.length_with_signing(), 50ms);
}

TEST_F(BeatsTest, AnAnswerTellsOfASyncEvenBeforeItEnds) {
  const auto told_sync = [this] {
    beats_.answer({2, 3}, {});
    return Duration(take_pace().at(0).second.echo_answer().sync_us());
  };
  pass(1ms);
  box_.output().sync = true;
  beats_.time_work();
  EXPECT_EQ(box_.output().when_durable, std::vector{step::timer_id(step::TimerClass::kSynced)});
  pass(7ms);
  EXPECT_EQ(told_sync(), 7ms);
  beats_.on_timer(0);
  pass(1s);
  EXPECT_EQ(told_sync(), 7ms);
  beats_.time_work();
  pass(5000s);
  EXPECT_EQ(told_sync(), kLongestBeat);
}

}  // namespace
}  // namespace steward::ordering
