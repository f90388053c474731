#include "protocol/agreement/status_sender.h"

#include <gtest/gtest.h>

#include "protocol/agreement/testing/parts.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {
namespace {

TEST(StatusSender, ReportsProposalsAndOnlyTheNewestViewChanges) {
  Parts peer(part_options(1));
  peer.log.propose(2, {0, wire::make_batch({"a"}), {}, true}, peer.actions);
  for (const PeerId from : {2U, 3U}) peer.store.add_view_change(hold(from, view_change_for(1), {}));
  peer.status.note_claim(3, 2);
  peer.status.broadcast(peer.actions);
  const wire::Status& status = peer.actions.sends.at(0).body.status();
  EXPECT_EQ(status.proposed(), 0b10U);
  EXPECT_EQ(status.prepared(), 0U);
  EXPECT_EQ(status.view_changes(), 0b100U);
}

TEST(StatusSender, AsksEachPeerOnce) {
  Parts peer(part_options(1));
  EXPECT_TRUE(peer.status.admit_to_window(16, 3));
  EXPECT_FALSE(peer.status.admit_to_window(17, 2));
  for (int i = 0; i < 2; ++i) {
    peer.status.on_window_moved(peer.actions);
    peer.status.ask_about_view(0, 0, peer.actions);
    peer.status.ask_about_view(3, 1, peer.actions);
  }
  ASSERT_EQ(peer.actions.sends.size(), 2U);
  EXPECT_EQ(peer.actions.sends[0].to, 2U);
  EXPECT_EQ(peer.actions.sends[1].to, 3U);
}

}  // namespace
}  // namespace steward::agreement
