#include "cli/status/clock_status.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

// All twelve clocks are right, and every answer has arrived at once.
class ClockJudgement : public testing::Test, protected ConnectedSites {
 protected:
  static constexpr UnixMs kNow = 1'800'000'000'000;

  ClockJudgement() {
    for (auto& [id, status] : statuses) {
      status.mutable_clock()->set_own_ms(kNow);
      trips_[id] = {};
    }
  }

  wire::ClockStatus& clock_of(ServerId id) { return *statuses.at(id).mutable_clock(); }
  Clocks judged() const { return judge_clocks(epoch_of(config), statuses, trips_); }
  // Each problem up to its first comma.
  std::vector<std::string> findings() const {
    std::vector<std::string> lines = texts_of(judged().problems);
    for (std::string& line : lines) line = line.substr(0, line.find(','));
    return lines;
  }
  void tolerate_only_crashes() {
    for (SiteConfig& site : config.sites) site.protocol = LocalProtocol::kPaxos;
  }

  RoundTrips trips_;
};

TEST_F(ClockJudgement, AClockThatIsOffIsNamedWithItsDirection) {
  clock_of({0, 1}).set_own_ms(kNow + 30'000);
  clock_of({1, 2}).set_own_ms(kNow - 501);
  clock_of({2, 3}).set_own_ms(kNow + 500);
  EXPECT_EQ(findings(),
            (std::vector<std::string>{
                named("the clock of server <0.1> is at least 30 seconds ahead of most others"),
                named("the clock of server <1.2> is at least 501 ms behind most others")}));
  EXPECT_EQ(judged().offsets.at({2, 3}), 500ms);
  EXPECT_EQ(judged().offsets.at({0, 0}), 0ms);
}

TEST_F(ClockJudgement, ASlowAnswerIsNoWrongClock) {
  trips_[{0, 0}].answered_at += 2s;
  for (const UnixMs read_at : {kNow, kNow + 2000}) {
    clock_of({0, 0}).set_own_ms(read_at);
    EXPECT_EQ(judged().offsets.at({0, 0}), 0ms);
  }
  clock_of({0, 0}).set_own_ms(kNow + 2700);
  EXPECT_EQ(judged().offsets.at({0, 0}), 700ms);
}

TEST_F(ClockJudgement, SlowAnswersOfTheOthersFrameNobody) {
  for (auto& [id, trip] : trips_) {
    if (id == ServerId{0, 0}) continue;
    trip.answered_at += 2s;
    clock_of(id).set_own_ms(kNow + (id.site == 0 ? 0 : 2000));
  }
  EXPECT_TRUE(findings().empty());
}

TEST_F(ClockJudgement, ByzantineServersMakeOnlyThemselvesLookWrong) {
  for (const std::uint64_t claim :
       {std::uint64_t{0}, std::uint64_t{1} << 63, std::numeric_limits<std::uint64_t>::max()}) {
    for (SiteId site = 0; site < 3; ++site) {
      clock_of({site, 0}).set_own_ms(claim);
      clock_of({site, 0}).set_agreed_ms(claim);
      clock_of({site, 0}).set_lag_ms(claim);
    }
    const Clocks clocks = judged();
    for (const auto& [id, offset] : clocks.offsets) EXPECT_EQ(offset != 0ms, id.server == 0);
    EXPECT_EQ(clocks.problems.size(), 3U);
    EXPECT_EQ(clocks.agreed_ms, 0U);
    EXPECT_EQ(clocks.lag, 0ms);
  }
}

TEST_F(ClockJudgement, AMajorityThatMayAllBeByzantineFramesNobody) {
  std::erase_if(statuses, [](const auto& one) {
    return one.first.server != 0 && one.first != ServerId{0, 1};
  });
  for (SiteId site = 0; site < 3; ++site) clock_of({site, 0}).set_own_ms(kNow + 60'000);
  EXPECT_EQ(judged().offsets.at({0, 1}), 0ms);
}

TEST_F(ClockJudgement, WhereServersOnlyCrashAWrongClockFramesNobodyAndCausesNoLag) {
  tolerate_only_crashes();
  clock_of({0, 0}).set_own_ms(kNow + 60'000);
  clock_of({0, 0}).set_lag_ms(59'000);
  EXPECT_EQ(findings().size(), 1U);
  EXPECT_EQ(judged().offsets.at({0, 0}), 60s);
  EXPECT_EQ(judged().lag, 0ms);
}

TEST_F(ClockJudgement, OlderAndStuckServersAreNotCompared) {
  for (auto& [id, status] : statuses) {
    if (id.site != 0) status.clear_clock();
  }
  clock_of({0, 0}).set_own_ms(kNow - 60'000);
  statuses.at({0, 0}).set_stuck_us(60'000'000);
  EXPECT_EQ(judged().offsets.size(), 3U);
  EXPECT_TRUE(findings().empty());
  for (auto& [id, status] : statuses) status.clear_clock();
  EXPECT_TRUE(judged().offsets.empty());
  EXPECT_FALSE(judged().lag);
  EXPECT_EQ(describe_time_lag(judged()), "");
}

TEST_F(ClockJudgement, TheLagIsWhatACorrectServerConfirms) {
  EXPECT_EQ(describe_time_lag(judged()), "");
  for (auto& [id, status] : statuses) clock_of(id).set_agreed_ms(kNow - 3'600'000);
  clock_of({1, 0}).set_lag_ms(90'000);
  EXPECT_EQ(describe_time_lag(judged()), "Agreed time does not lag.\n");
  clock_of({1, 1}).set_lag_ms(40);
  EXPECT_EQ(describe_time_lag(judged()), "Agreed time lags by 40 ms.\n");
  EXPECT_TRUE(findings().empty());
  clock_of({1, 1}).set_lag_ms(12'000);
  ASSERT_EQ(findings().size(), 1U);
  EXPECT_TRUE(findings()[0].starts_with(named("agreed time lags by 12 seconds at [1.0]")))
      << findings()[0];
}

}  // namespace
}  // namespace steward::cli
