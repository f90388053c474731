#include "protocol/agreement/peer_incarnations.h"

#include <gtest/gtest.h>

#include "protocol/agreement/testing/parts.h"

namespace steward::agreement {
namespace {

TEST(PeerIncarnations, ForgetsOnlyOlderViewChangesAboveTheViewOfTheLoss) {
  Parts peer(part_options(0));
  EXPECT_TRUE(peer.incarnations.record_incarnation(2, {5, 3}));
  EXPECT_FALSE(peer.incarnations.record_incarnation(2, {4, 9}));
  EXPECT_FALSE(peer.incarnations.record_incarnation(4, {5, 3}));
  EXPECT_TRUE(peer.incarnations.is_forgotten(2, view_change_for(4)));
  EXPECT_FALSE(peer.incarnations.is_forgotten(2, view_change_for(3)));
  EXPECT_FALSE(peer.incarnations.is_forgotten(2, view_change_for(4, 5)));
  EXPECT_FALSE(peer.incarnations.is_forgotten(1, view_change_for(4)));
}

TEST(PeerIncarnations, RefusesNoViewChangeUntilItHasRecoveredItself) {
  Parts peer(part_options(0));
  peer.incarnations.lose_state(7);
  EXPECT_TRUE(peer.incarnations.record_incarnation(2, {5, 0}));
  EXPECT_FALSE(peer.incarnations.is_forgotten(2, view_change_for(1)));
  EXPECT_TRUE(peer.incarnations.record_incarnation(0, {7, 1}));
  EXPECT_TRUE(peer.incarnations.is_forgotten(2, view_change_for(1)));
}

TEST(PeerIncarnations, KeepsReportsApartFromWhatItKnows) {
  Parts peer(part_options(0));
  peer.incarnations.record_reported({{2, {5, 0}}});
  EXPECT_TRUE(peer.incarnations.is_refused_by_others(2, view_change_for(1)));
  EXPECT_TRUE(peer.incarnations.has_ever_lost_state(2));
  EXPECT_FALSE(peer.incarnations.is_forgotten(2, view_change_for(1)));
}

TEST(PeerIncarnations, AStateLossEndsVotingAndVoidsTheOwnViewChange) {
  Parts peer(part_options(0));
  EXPECT_TRUE(peer.incarnations.still_holds(view_change_for(1)));
  peer.incarnations.lose_state(7);
  EXPECT_FALSE(peer.incarnations.voting());
  EXPECT_FALSE(peer.incarnations.still_holds(view_change_for(1)));
  wire::ViewChange own;
  peer.incarnations.add_to(own);
  EXPECT_EQ(own.since(), 7U);
}

}  // namespace
}  // namespace steward::agreement
