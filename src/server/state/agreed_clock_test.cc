#include "server/state/agreed_clock.h"

#include <gtest/gtest.h>

#include <string>

namespace steward::state {
namespace {

// Server 1 of site 0 has the key "01".
AgreedClock clock_of(int sites, std::uint32_t sites_needed, int servers, std::uint32_t needed) {
  ClockQuorums quorums{{}, sites_needed};
  for (int site = 0; site < sites; ++site) {
    ClockQuorums::Site& one = quorums.sites.emplace_back();
    one.needed = needed;
    for (int i = 0; i < servers; ++i)
      one.servers.push_back(std::to_string(site) + std::to_string(i));
  }
  return AgreedClock(quorums);
}

TEST(AgreedTime, OneLiarInEachSiteAdvancesNothing) {
  AgreedClock clock = clock_of(3, 1, 4, 2);
  for (const char* liar : {"00", "10", "20"}) clock.report(liar, 9000);
  EXPECT_EQ(clock.now(), 0U);
  clock.report("13", 100);
  EXPECT_EQ(clock.now(), 100U);
}

TEST(AgreedTime, AByzantineSiteAndALiarInAnotherAdvanceNothing) {
  AgreedClock clock = clock_of(4, 2, 4, 2);
  for (const char* liar : {"00", "01", "02", "03", "10"}) clock.report(liar, 9000);
  EXPECT_EQ(clock.now(), 0U);
  clock.report("11", 100);
  EXPECT_EQ(clock.now(), 100U);
}

TEST(AgreedTime, TakesTwoClocksWhereNobodyLiesUnlessThereIsOnlyOne) {
  AgreedClock three = clock_of(3, 1, 1, 1);
  three.report("00", 9000);
  EXPECT_EQ(three.now(), 0U);
  three.report("20", 100);
  EXPECT_EQ(three.now(), 100U);

  AgreedClock one = clock_of(1, 1, 1, 1);
  one.report("00", 100);
  EXPECT_EQ(one.now(), 100U);
}

TEST(AgreedTime, NeverGoesBackAndForgetsAWrongClockThatWasCorrected) {
  AgreedClock clock = clock_of(1, 1, 3, 1);
  clock.report("00", 9000);
  clock.report("01", 100);
  clock.report("00", 50);
  EXPECT_EQ(clock.now(), 100U);
  clock.report("02", 9000);
  EXPECT_EQ(clock.now(), 100U);
}

TEST(AgreedTime, TicksWithNoMoreServersThanItNeeds) {
  AgreedClock clock = clock_of(4, 2, 4, 2);
  clock.start_ticking();
  for (const char* server : {"00", "10", "11", "12", "13", "31", "32"}) clock.report(server, 100);
  for (const char* server : {"10", "11", "31", "32"}) EXPECT_TRUE(clock.relies_on(server));
  for (const char* server : {"00", "12", "13"}) EXPECT_FALSE(clock.relies_on(server));

  AgreedClock unsuspecting = clock_of(3, 1, 1, 1);
  unsuspecting.start_ticking();
  for (const char* server : {"10", "20"}) unsuspecting.report(server, 100);
  EXPECT_TRUE(unsuspecting.relies_on("10") && unsuspecting.relies_on("20"));
}

TEST(AgreedTime, NoStampCountsAsEarlierThanTheFirstTick) {
  AgreedClock clock = clock_of(1, 1, 4, 2);
  clock.report("00", 100);
  clock.report("01", 110);
  clock.start_ticking();
  EXPECT_EQ(clock.earliest_stamp(), 100U);
  for (const UnixMs time : {5000U, 6000U}) {
    for (const char* server : {"00", "01"}) clock.report(server, time);
  }
  AgreedClock loaded = clock_of(1, 1, 4, 2);
  ASSERT_TRUE(loaded.load({{0, clock.collect().at(0).value()}}));
  EXPECT_EQ(loaded.earliest_stamp(), 5000U);
}

TEST(AgreedTime, IsSettledOnlyByReportsThatWereMadeAfterIt) {
  AgreedClock clock = clock_of(1, 1, 4, 2);
  for (const char* server : {"00", "01"}) clock.report(server, 1000);
  for (const UnixMs stale : {2000U, 3000U, 4000U}) {
    for (const char* server : {"00", "01"}) clock.report(server, stale, 1000);
  }
  clock.report("00", 9000, 8000);
  EXPECT_EQ(clock.settled(), 1000U);
  AgreedClock loaded = clock_of(1, 1, 4, 2);
  ASSERT_TRUE(loaded.load({{0, clock.collect().at(0).value()}}));
  loaded.report("01", 9000, 8000);
  EXPECT_EQ(loaded.settled(), 4000U) << "No server can have known a later time.";
}

TEST(AgreedTime, IsNotSettledByALiarThatHoldsItBack) {
  AgreedClock clock = clock_of(1, 1, 4, 2);
  for (const char* server : {"00", "01"}) clock.report(server, 1000);
  clock.report("00", 60'000, 1000);
  clock.report("01", 1001, 1000);
  clock.report("00", 61'000, 1001);
  clock.report("01", 1002, 1001);
  EXPECT_EQ(clock.now(), 1002U);
  EXPECT_EQ(clock.settled(), 0U);
  clock.start_ticking();
  clock.report("01", 1003, 1002);
  EXPECT_EQ(clock.settled(), 0U);
  for (const char* server : {"02", "03"}) clock.report(server, 61'000, 1002);
  EXPECT_EQ(clock.now(), 61'000U);
  EXPECT_EQ(clock.settled(), 1002U);
}

TEST(AgreedTime, IsSettledByTwoClocksThatDifferMuch) {
  AgreedClock clock = clock_of(2, 1, 1, 1);
  for (UnixMs time = 1000; time <= 100'000; time += 1000) {
    clock.report("00", time + 30'000, clock.now());
    clock.report("10", time, clock.now());
    ASSERT_TRUE(clock.load({{0, clock.collect().at(0).value()}}));
  }
  EXPECT_GT(clock.settled(), 35'000U);
}

TEST(AgreedTime, NeedsOneReportOfAnotherServerIfALiarAdvancesItWithoutSettlingIt) {
  AgreedClock clock = clock_of(1, 1, 4, 2);
  for (const UnixMs time : {1000U, 2000U, 3000U}) {
    EXPECT_FALSE(clock.needs_stamp_of("02"));
    clock.report("00", time, clock.now());
    clock.report("01", time, 0);
  }
  EXPECT_FALSE(clock.needs_stamp_of("00"));
  EXPECT_TRUE(clock.needs_stamp_of("02"));
  clock.report("02", 3100, 3000);
  EXPECT_EQ(clock.settled(), 2000U);
  EXPECT_FALSE(clock.needs_stamp_of("03"));
}

TEST(AgreedTime, StaysSettledInTheNextEpochWhereOnlyMembersSettleMore) {
  AgreedClock before = clock_of(2, 1, 1, 1);
  for (const UnixMs time : {1000U, 2000U}) {
    for (const char* server : {"00", "10"}) before.report(server, time, time - 1000);
  }
  before.report("10", 2100, 2000);
  AgreedClock after = clock_of(1, 1, 3, 1);
  ASSERT_TRUE(after.load({{0, before.collect().at(0).value()}}));
  after.report("01", 2200, 2000);
  EXPECT_EQ(after.settled(), 1000U);
  after.report("02", 2200, 2000);
  EXPECT_EQ(after.settled(), 2000U);
}

TEST(AgreedTime, IsNotSettledByTheReportsOfAnOlderClusterVersion) {
  AgreedClock old = clock_of(1, 1, 4, 2);
  for (const UnixMs time : {1000U, 2000U}) {
    for (const char* server : {"00", "01"}) old.report(server, time);
  }
  AgreedClock upgraded = clock_of(1, 1, 4, 2);
  ASSERT_TRUE(upgraded.load({{0, old.collect().at(0).value()}}));
  upgraded.report("00", 3000, 2000);
  EXPECT_EQ(upgraded.settled(), 0U);
  upgraded.report("01", 3000, 2000);
  EXPECT_EQ(upgraded.settled(), 2000U);
}

TEST(AgreedTime, OutlastsItsEpochWhoseServersDoNotCountInTheNext) {
  AgreedClock before = clock_of(2, 1, 1, 1);
  before.report("10", 9000);
  before.report("00", 100);
  AgreedClock after = clock_of(1, 1, 3, 1);
  ASSERT_TRUE(after.load({{0, before.collect().at(0).value()}}));
  EXPECT_EQ(after.now(), 100U);
  after.report("01", 500);
  EXPECT_EQ(after.now(), 100U);
  EXPECT_EQ(after.reading_of("10"), 0U);
}

}  // namespace
}  // namespace steward::state
