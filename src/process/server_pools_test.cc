#include "process/server_pools.h"

#include <gtest/gtest.h>

#include "common/pool_sizes.h"
#include "common/processors.h"

namespace steward::process {
namespace {

TEST(ServerPools, FollowTheProcessorsUnlessTheOptionIsGiven) {
  const PoolSizes sizes = pool_sizes(usable_processors());
  runtime::ServerHostOptions options;
  size_pools(0, options);
  EXPECT_EQ(options.verify_threads, sizes.verifying);
  size_pools(40, options);
  EXPECT_EQ(options.verify_threads, 40U);
  EXPECT_EQ(options.signing_threads, 1U);
  EXPECT_NE(describe_pools(40).find("40 to verify clients"), std::string::npos);
}

}  // namespace
}  // namespace steward::process
