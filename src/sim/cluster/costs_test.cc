#include "sim/cluster/costs.h"

#include <gtest/gtest.h>

namespace steward::sim {
namespace {

TEST(Costs, ASettingReplacesTheCostOfAThresholdSchemeAndNotOfAPlainKey) {
  Costs costs;
  ASSERT_TRUE(set_cost(costs, "share=3.9ms").ok());
  ASSERT_TRUE(set_cost(costs, "sign=1300us").ok());
  EXPECT_EQ(site_key_costs(costs, "bls12-381", 0, 3).share, 3900us);
  EXPECT_EQ(site_key_costs(costs, "plain", 0, 1).share, 1300us);
}

TEST(Costs, BadSettingsAreRefused) {
  Costs costs;
  for (const char* setting : {"", "sign", "sign=", "sign=3", "sign=2s", "=1ms", "speed=1ms"}) {
    EXPECT_FALSE(set_cost(costs, setting).ok()) << setting;
  }
  EXPECT_EQ(costs.sign, Costs().sign);
}

TEST(Costs, CombiningRsaSharesTakesLongerForMoreOfThem) {
  EXPECT_GT(site_key_costs({}, "rsa-shoup", 2048, 11).combine,
            3 * site_key_costs({}, "rsa-shoup", 2048, 3).combine);
}

}  // namespace
}  // namespace steward::sim
