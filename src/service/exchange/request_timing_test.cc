#include "service/exchange/request_timing.h"

#include <gtest/gtest.h>

namespace steward::kv {
namespace {

class RequestTimingTest : public testing::Test {
 protected:
  static constexpr UnixMs kNow = 1'000'000;

  RequestTimingTest() {
    request_.add_commands()->add_args("TIME");
    stopped_.set_stop(STOP_AWAITS_TIME);
    stopped_.set_awaited_ms(kNow - 70);
  }
  Duration stamp(UnixMs wall_clock) { return timing_.stamp(request_, 1, clock_, wall_clock); }

  SenderClock clock_{0};
  RequestTiming timing_;
  Request request_;
  Response stopped_;
};

TEST_F(RequestTimingTest, OnlyARequestThatMayTellOrStoreTheTimeNamesItsSender) {
  for (const char* name : {"TIME", "EVAL", "EVALSHA", "SET"}) {
    request_.mutable_commands(0)->set_args(0, name);
    stamp(kNow);
    EXPECT_NE(request_.sender(), 0U) << name;
  }
  request_.mutable_commands(0)->set_args(0, "GET");
  stamp(kNow);
  EXPECT_EQ(request_.sender(), 0U);
  EXPECT_TRUE(request_.heeds_own_time());
}

TEST_F(RequestTimingTest, ARepeatedRequestKeepsItsTimeAndFailsInTheEnd) {
  EXPECT_EQ(stamp(kNow), 0ms);
  Duration paused{0};
  int repeats = 0;
  for (timing_.note(stopped_); !timing_.has_given_up(); timing_.note(stopped_)) {
    paused += stamp(kNow + 500);
    EXPECT_EQ(request_.client_time_ms(), kNow);
    ASSERT_LT(++repeats, 20);
  }
  EXPECT_GE(paused, RequestTiming::kPatience);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, " 70 ms before", timing_.why("gateway"));
  timing_.finish();
  EXPECT_EQ(stamp(kNow + 500), 0ms);
  EXPECT_EQ(request_.client_time_ms(), kNow + 500);
}

TEST_F(RequestTimingTest, TheTimeStandsStillAfterASmallStepBack) {
  stamp(kNow);
  const std::uint64_t sender = request_.sender();
  stamp(kNow - SenderClock::kLargestSmallStep);
  EXPECT_EQ(request_.client_time_ms(), kNow);
  EXPECT_EQ(request_.sender(), sender);
}

TEST_F(RequestTimingTest, ACorrectedClockIsFollowedAsANewSenderEvenDuringAWait) {
  stamp(2 * kNow);
  const std::uint64_t sender = request_.sender();
  timing_.note(stopped_);
  stamp(kNow);
  EXPECT_EQ(request_.client_time_ms(), kNow);
  EXPECT_NE(request_.sender(), sender);
}

TEST_F(RequestTimingTest, ACorrectionAbortsTheNextTransactionThatWatchesKeys) {
  stamp(2 * kNow);
  stamp(kNow);
  for (const int watches : {2, 1}) {
    request_.clear_watches();
    request_.add_watches("12345678key");
    stamp(kNow);
    EXPECT_EQ(request_.watches_size(), watches);
  }
}

}  // namespace
}  // namespace steward::kv
