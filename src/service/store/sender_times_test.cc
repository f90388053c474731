#include "service/store/sender_times.h"

#include <gtest/gtest.h>

namespace steward::kv {
namespace {

TEST(SenderTimes, AFloodOfProcessesDisplacesOnlyTheLeastRecentOfItsOwnKey) {
  SenderTimes times;
  times.advance("quiet", 1, 500);
  times.advance("flood", 1, 500);
  for (std::uint64_t sender = 2; sender < 3 * SenderTimes::kMaxSenders; ++sender) {
    times.advance("flood", sender, kLatestTime);
    ASSERT_EQ(times.advance("flood", 1, 100), 500U);
  }
  EXPECT_EQ(times.size(), SenderTimes::kMaxSenders);
  EXPECT_EQ(times.advance("quiet", 1, 100), 500U);
  EXPECT_EQ(times.advance("flood", 2, 100), 100U);
}

TEST(SenderTimes, ALoadedCopyDisplacesTheSameProcesses) {
  SenderTimes times;
  EXPECT_FALSE(times.page());
  for (std::uint64_t i = 0; i < 2000; ++i) times.advance(Bytes(i % 3, 'k'), i * 7 % 1500, i);
  SenderTimes copy;
  ASSERT_TRUE(copy.load_page(times.page()));
  for (SenderTimes* one : {&times, &copy}) one->advance("new", 1, 1);
  EXPECT_EQ(copy.page(), times.page());
}

TEST(SenderTimes, AMalformedPageIsRefused) {
  SenderTimes times;
  times.advance("client", 1, 1);
  const Bytes entry = *times.page();
  for (std::size_t size = 0; size < entry.size(); ++size) {
    EXPECT_FALSE(times.load_page(entry.substr(0, size))) << size;
  }
  Bytes too_many;
  for (std::size_t i = 0; i <= SenderTimes::kMaxSenders; ++i) too_many += entry;
  EXPECT_FALSE(times.load_page(too_many));
}

}  // namespace
}  // namespace steward::kv
