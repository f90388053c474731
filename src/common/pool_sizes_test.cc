#include "common/pool_sizes.h"

#include <gtest/gtest.h>

namespace steward {
namespace {

TEST(PoolSizesTest, SmallMachinesGetTheFloors) {
  for (std::size_t processors = 0; processors < 4; ++processors) {
    EXPECT_EQ(pool_sizes(processors), (PoolSizes{1, 2, 1})) << processors;
  }
}

TEST(PoolSizesTest, PoolsGrowWithTheMachineUpToTheirCeilings) {
  EXPECT_EQ(pool_sizes(4), (PoolSizes{2, 2, 2}));
  EXPECT_EQ(pool_sizes(8), (PoolSizes{4, 2, 4}));
  EXPECT_EQ(pool_sizes(16), (PoolSizes{8, 4, 8}));
  EXPECT_EQ(pool_sizes(8192), (PoolSizes{8, 4, 16}));
}

}  // namespace
}  // namespace steward
