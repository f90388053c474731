#include "cli/graph/time_of_day.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace steward::cli {
namespace {

constexpr std::uint64_t kMorning = 1774771200;  // 2026-03-29 10:00 in summer time, begun that night

std::string span_of(const std::string& from, const std::string& to) {
  setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  tzset();
  const auto span = parse_time_span(from, to, kMorning);
  if (!span) return span.error().message;
  return local_time(span->from) + " " + (to.empty() ? "" : local_time(span->to));
}

TEST(TimeOfDay, IsTheLastOfItsKind) {
  EXPECT_EQ(span_of("9:00", "10:30"), "2026-03-29T09:00:00+02:00 2026-03-29T10:30:00+02:00");
  EXPECT_EQ(span_of("22:00", "6am"), "2026-03-28T22:00:00+01:00 2026-03-29T06:00:00+02:00");
  EXPECT_EQ(span_of("2:15 PM", "15:00:07"), "2026-03-28T14:15:00+01:00 2026-03-28T15:00:07+01:00");
  EXPECT_EQ(span_of("07:30Z", ""), "2026-03-29T09:30:00+02:00 ");
}

TEST(TimeOfDay, TakesDatesAndZones) {
  EXPECT_EQ(span_of("2026-01-02", "2026-01-02"),
            "2026-01-02T00:00:00+01:00 2026-01-02T23:59:59+01:00");
  EXPECT_EQ(span_of("2026-01-02 08:00", "9:00"),
            "2026-01-02T08:00:00+01:00 2026-01-02T09:00:00+01:00");
  EXPECT_EQ(span_of("2026-01-02T08:00:00.5-05:00", ""), "2026-01-02T14:00:00+01:00 ");
}

TEST(TimeOfDay, TakesInBothOfAnHourThatComesTwice) {
  EXPECT_EQ(span_of("2025-10-26 02:30", "2025-10-26 02:40"),
            "2025-10-26T02:30:00+02:00 2025-10-26T02:40:00+01:00");
}

TEST(TimeOfDay, RefusesWhatIsNoneOrAmbiguous) {
  for (const char* text :
       {"01/02/2026", "9", "25:00", "2026-02-30", "9:00 CEST", "yesterday", "09:00-10:00"}) {
    EXPECT_NE(span_of(text, "").find("is no time"), std::string::npos) << text;
  }
  EXPECT_EQ(span_of("2026-01-03", "2026-01-02"), "--from is later than --to");
}

}  // namespace
}  // namespace steward::cli
