// A change comes into force although the site that the operator tries first is of no use.
#include <gtest/gtest.h>

#include "reconfiguration.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

using ChangeRoute = Reconfiguration;

TEST_F(ChangeRoute, TheFirstSiteIsDown) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  strike<Crash>(0);
  EXPECT_TRUE(changes(adding_client("later")));
  EXPECT_TRUE(reached("operator tries another site"));
}

TEST_F(ChangeRoute, TheFirstSiteLiesAboutResults) {
  make(test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft));
  world_->corruption().corrupt_site(0, deceive_clients(Deceit::kWrongResults));
  start();
  EXPECT_TRUE(changes(adding_client("later")));
  EXPECT_TRUE(reached("operator tries another site"));
}

}  // namespace
}  // namespace steward::sim
