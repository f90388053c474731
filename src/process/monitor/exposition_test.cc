#include "process/monitor/exposition.h"

#include <gtest/gtest.h>

namespace steward::monitor {
namespace {

using enum metrics::Unit;

constexpr metrics::Counter kSent{{"sent", kBytes, "", "What was sent."}};
constexpr metrics::Gauge kWait{{"wait", kMilliseconds, "", "The wait."}};
constexpr metrics::Gauge kDone{{"done_percent", kPercent, "", "The progress."}};
constexpr metrics::Gauge kNumber{{"number", kObjects, "", "A number."}};
constexpr metrics::Histogram kTook{{"took", kMicroseconds, "", "The time."}};

TEST(Exposition, UsesBaseUnitsAndKeepsAFamilyTogether) {
  metrics::Samples samples;
  samples.add(kSent, 7, {{"peer", "0.1"}});
  samples.add(kWait, 1500);
  samples.add(kSent, 8, {{"peer", "a\"b"}});
  samples.add(kDone, 25);
  EXPECT_EQ(exposition(samples), R"(# HELP steward_sent_bytes_total What was sent.
# TYPE steward_sent_bytes_total counter
steward_sent_bytes_total{peer="0.1"} 7
steward_sent_bytes_total{peer="a\"b"} 8
# HELP steward_wait_seconds The wait.
# TYPE steward_wait_seconds gauge
steward_wait_seconds 1.5
# HELP steward_done_ratio The progress.
# TYPE steward_done_ratio gauge
steward_done_ratio 0.25
)");
}

TEST(Exposition, KeepsAllBitsOfADigest) {
  metrics::Samples samples;
  samples.add(kNumber, (1ULL << 48) - 1);
  EXPECT_TRUE(exposition(samples).ends_with("steward_number 281474976710655\n"));
}

TEST(Exposition, BucketsAreCumulative) {
  metrics::Distribution distribution;
  for (const std::uint64_t us : {1U, 1024U, 1025U, 99'997'950U}) distribution.observe(us);
  metrics::Samples samples;
  samples.add(kTook, distribution);
  const std::string text = exposition(samples);
  for (const char* line :
       {" histogram\n", "_bucket{le=\"3.2e-05\"} 1\n", "_bucket{le=\"0.001024\"} 2\n",
        "_bucket{le=\"0.002048\"} 3\n", "_bucket{le=\"67.108864\"} 3\n", "_bucket{le=\"+Inf\"} 4\n",
        "_count 4\n", "_sum 100\n"}) {
    EXPECT_NE(text.find(std::string("steward_took_seconds") + line), std::string::npos)
        << line << text;
  }
}

}  // namespace
}  // namespace steward::monitor
