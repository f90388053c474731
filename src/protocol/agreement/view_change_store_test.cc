#include "protocol/agreement/view_change_store.h"

#include <gtest/gtest.h>

#include <vector>

#include "protocol/agreement/counters.h"
#include "protocol/agreement/testing/parts.h"
#include "protocol/agreement/view_change.h"

namespace steward::agreement {
namespace {

Message new_view_naming(View view, const std::vector<PeerId>& peers) {
  HeldNewView new_view{view, static_cast<PeerId>(view % 4), {}, {}, {}};
  for (const PeerId from : peers)
    new_view.named[from] = hold(from, view_change_for(view), {})->digest;
  return message_from(new_view.from, body_of(new_view));
}

TEST(ViewChangeStore, CompletesANewViewFromEarlierAndLaterViewChanges) {
  Parts peer(part_options(0));
  peer.store.add_view_change(hold(1, view_change_for(1), {}));
  ASSERT_NE(peer.store.add_new_view(new_view_naming(1, {1, 2, 3})), nullptr);
  peer.store.add_view_change(hold(2, view_change_for(1), {}));
  EXPECT_EQ(peer.store.highest_complete(), nullptr);
  peer.store.add_view_change(hold(3, view_change_for(1), {}));
  EXPECT_NE(peer.store.highest_complete(), nullptr);

  ASSERT_TRUE(peer.incarnations.record_incarnation(3, {5, 0}));
  peer.store.drop_forgotten();
  EXPECT_EQ(peer.store.highest_complete(), nullptr);
  EXPECT_EQ(peer.store.count_for(1), 2U);
}

TEST(ViewChangeStore, RejectsWhatNoCorrectPeerSends) {
  Parts peer(part_options(0));
  EXPECT_EQ(peer.store.add_new_view(new_view_naming(1, {1, 2})), nullptr);
  EXPECT_EQ(peer.rejections.value(counters::kMalformed), 1U);
  peer.store.add_view_change(hold(0, view_change_for(1), {}));
  EXPECT_EQ(peer.rejections.value(counters::kForeignViewChange), 1U);
  peer.store.add_view_change(hold(1, view_change_for(1), {}));
  peer.store.add_view_change(hold(1, view_change_for(1, 5), {}));
  EXPECT_EQ(peer.rejections.value(counters::kContradiction), 1U);
  EXPECT_EQ(peer.store.count_from(0), 1U);
}

}  // namespace
}  // namespace steward::agreement
