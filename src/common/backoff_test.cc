#include "common/backoff.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward {
namespace {

using Periods = std::vector<std::uint32_t>;

Periods repeats_within(Backoff& backoff, std::uint32_t periods) {
  Periods repeats;
  for (std::uint32_t period = 1; period <= periods; ++period) {
    if (backoff.tick()) repeats.push_back(period);
  }
  return repeats;
}

TEST(Backoff, PausesDoubleUpToTheLimit) {
  Backoff backoff(8);
  EXPECT_EQ(repeats_within(backoff, 31), (Periods{1, 3, 7, 15, 23, 31}));
}

TEST(Backoff, RepeatsNothingOnceItHasLearnedTheDelay) {
  Backoff backoff(16);
  for (const Periods& expected : {Periods{1, 3}, Periods{4}, Periods{}, Periods{}}) {
    EXPECT_EQ(repeats_within(backoff, 5), expected);
    backoff.answered();
  }
}

TEST(Backoff, AWaitThatEndsWithoutAnAnswerTeachesNothing) {
  Backoff backoff(16);
  repeats_within(backoff, 10);
  backoff.restart();
  EXPECT_EQ(repeats_within(backoff, 1), Periods{1});
}

TEST(ObservedDelay, OneOutageIsSoonForgotten) {
  ObservedDelay delay(16);
  delay.observe(UINT32_MAX);
  for (const std::uint32_t expected : {4U, 3U, 2U, 1U, 1U}) {
    EXPECT_EQ(delay.periods(), expected);
    delay.observe(0);
  }
}

TEST(ObservedDelay, StaysWithinItsLimit) {
  ObservedDelay delay(16);
  for (int i = 0; i < 5; ++i) delay.observe(1000);
  EXPECT_EQ(delay.periods(), 16U);
}

}  // namespace
}  // namespace steward
