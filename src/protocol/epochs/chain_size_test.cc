#include "protocol/epochs/chain_size.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

TEST(ChainSize, AWarningComesBeforeTheRefusalAndTheFileStaysWithinTheLimit) {
  constexpr std::uint64_t kLimit = 64 << 10;
  ChangingCluster cluster(1);
  const Chain& chain = cluster.chain();
  int changes_after_warning = 0;
  EXPECT_FALSE(warning_about_size(chain, kLimit));
  while (true) {
    const wire::Configuration next = cluster.with_replaced({0, 0});
    if (!check_chain_size(chain, chain.read(cluster.sign(next)).value(), kLimit)) break;
    if (warning_about_size(chain, kLimit)) ++changes_after_warning;
    ASSERT_TRUE(cluster.bring_into_force(next));
    ASSERT_LE(chain.to_file().size(), kLimit);
  }
  EXPECT_GE(changes_after_warning, 2);
  EXPECT_GT(chain.to_file().size(), kLimit / 10 * 9);
}

}  // namespace
}  // namespace steward::epochs
