#include "protocol/agreement/view_changer.h"

#include <gtest/gtest.h>

#include "protocol/agreement/testing/parts.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {
namespace {

TEST(ViewChanger, FollowsTheLowestViewOnceACorrectPeerHasLeft) {
  Parts peer(part_options(0));
  peer.view_changer.on_view_change(message_from(1, body_of(view_change_for(3))), peer.actions);
  peer.view_changer.follow_others(peer.actions);
  EXPECT_TRUE(peer.view.installed());
  peer.view_changer.on_view_change(message_from(2, body_of(view_change_for(2))), peer.actions);
  peer.view_changer.follow_others(peer.actions);
  EXPECT_EQ(peer.take().sends.at(0).body.view_change().view(), 2U);
}

TEST(ViewChanger, UsesAPeerThatLostItsStateOnlyAfterTwoTicks) {
  Parts leader(part_options(1));
  leader.view_changer.record_incarnation(3, {5, 0});
  leader.view_changer.carry_out(Suspicion::Verdict::kLeaveView, leader.actions);
  const wire::AgreementMessage own = leader.take().sends.at(0).body;
  leader.view_changer.on_view_change(message_from(1, own), leader.actions);
  leader.view_changer.on_view_change(message_from(2, body_of(view_change_for(1))), leader.actions);
  leader.view_changer.on_view_change(message_from(3, body_of(view_change_for(1, 5))),
                                     leader.actions);
  for (int ticks = 0; ticks < 2; ++ticks) {
    leader.view_changer.make_new_view(leader.actions);
    EXPECT_FALSE(leader.view.installed());
    leader.view_changer.tick(leader.actions);
  }
  leader.view_changer.make_new_view(leader.actions);
  ASSERT_TRUE(leader.view.installed());
  EXPECT_EQ(leader.take().sends.back().body.new_view().view_changes_size(), 3);
}

}  // namespace
}  // namespace steward::agreement
