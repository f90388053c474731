#include "common/metrics.h"

#include <gtest/gtest.h>

namespace steward::metrics {
namespace {

constexpr Counter kApples{{"apples", Unit::kObjects, "fruit: apples", "Apples that were picked."}};
constexpr Counter kPears{{"pears", Unit::kObjects, "fruit: pears", "Pears that were picked."}};

TEST(Counters, ListOnlyWhatWasIncremented) {
  Counters counters;
  counters.increment(kPears);
  counters.increment(kPears);
  EXPECT_EQ(counters.value(kPears), 2U);
  EXPECT_EQ(counters.value(kApples), 0U);
  ASSERT_EQ(counters.by_status_key().size(), 1U);
  EXPECT_EQ(counters.by_status_key().at("fruit: pears").counter->name, "pears");
}

TEST(Distribution, ABucketIncludesItsUpperBound) {
  Distribution distribution;
  for (const std::uint64_t value : {0ULL, 1ULL, 2ULL, 3ULL, 4ULL, 1ULL << 40}) {
    distribution.observe(value);
  }
  EXPECT_EQ(distribution.count(), 6U);
  EXPECT_EQ(distribution.sum(), 10 + (1ULL << 40));
  EXPECT_EQ(distribution.buckets()[0], 2U);
  EXPECT_EQ(distribution.buckets()[1], 1U);
  EXPECT_EQ(distribution.buckets()[2], 2U);
  EXPECT_EQ(distribution.buckets().back(), 1U);
}

}  // namespace
}  // namespace steward::metrics
