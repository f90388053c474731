// A cluster that began at an early cluster version can make any change once it has been raised.
#include <gtest/gtest.h>

#include "reconfiguration.h"

namespace steward::sim {
namespace {

using UpgradedCluster = Reconfiguration;

TEST_F(UpgradedCluster, ItsFirstChangeAfterVersion1AddsASiteWithTrustedNodes) {
  WorldOptions options;
  options.rules = 1;
  make(test_cluster(1, 1, LocalProtocol::kSingle), options);
  start();
  world_->clients(0).raise_rules(Rules::newest(), [](const Result<Bytes>&) {});
  ASSERT_TRUE(changes([](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    SiteConfig site{"added", LocalProtocol::kTrusted, 1, {}, {}};
    site.executor_faults = 1;
    const SiteId id = draft.add_site(site);
    for (int i = 0; i < 3; ++i) {
      draft.add_server(id, new_key(), {});
      draft.add_executor(id, new_key(), {});
    }
  }));
  EXPECT_TRUE(serves(0));
}

}  // namespace
}  // namespace steward::sim
