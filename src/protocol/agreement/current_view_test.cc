#include "protocol/agreement/current_view.h"

#include <gtest/gtest.h>

#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(CurrentView, LeavingReleasesProposalsAndDropsVotes) {
  Parts peer(part_options(1));
  const wire::BatchPtr batch = wire::make_batch({"a"});
  peer.log.propose(1, {0, batch, {}, true}, peer.actions);
  peer.log.at(1).accepts[2] = {0, batch->digest, {}};
  EXPECT_TRUE(peer.view.has_batches_in_flight());
  peer.view.leave_for(1, peer.actions);
  EXPECT_EQ(peer.take().released, Released{batch});
  EXPECT_TRUE(peer.log.at(1).accepts.empty());
  EXPECT_FALSE(peer.view.has_batches_in_flight());
  EXPECT_TRUE(peer.view.is_leader());
}

TEST(CurrentView, AViewIsUpcomingUntilItIsInstalledAndRecorded) {
  Parts peer(part_options(0));
  peer.view.leave_for(2, peer.actions);
  EXPECT_FALSE(peer.view.is_upcoming(1));
  EXPECT_TRUE(peer.view.is_upcoming(2));
  peer.view.install({2, 2, {}, {}, {}}, peer.actions);
  EXPECT_FALSE(peer.view.is_upcoming(2));
  EXPECT_EQ(peer.log.view_record()->view(), 2U);

  peer.view.leave_for(3, peer.actions);
  peer.view.return_to_installed();
  EXPECT_TRUE(peer.view.installed());
  EXPECT_EQ(peer.view.number(), 2U);
}

}  // namespace
}  // namespace steward::agreement
