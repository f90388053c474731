#include "common/probe.h"

#include <gtest/gtest.h>

namespace steward {
namespace {

void take_path(bool rare) {
  if (rare) probe<"test: rare path">();
}

TEST(Probes, AreListedBeforeTheyAreReachedAndCountFromTheLastCall) {
  take_path(false);
  EXPECT_EQ(take_probe_counts().at("test: rare path"), 0U);
  take_path(true);
  probe<"test: rare path">();
  EXPECT_EQ(take_probe_counts().at("test: rare path"), 2U);
  EXPECT_EQ(take_probe_counts().at("test: rare path"), 0U);
}

}  // namespace
}  // namespace steward
