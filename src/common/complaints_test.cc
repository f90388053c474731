#include "common/complaints.h"

#include <gtest/gtest.h>

namespace steward {
namespace {

TEST(Complaints, OnePeerAchievesNothingWhateverItSays) {
  Complaints said({4, 1, true});
  for (const View view : {1U, 2U, 9U}) said.add(3, Complaints::kHasLeft, view);
  said.add(4, Complaints::kHasLeft, 9);  // There is no such peer.
  EXPECT_EQ(said.to_agree_on(), 0U);
  EXPECT_EQ(said.backed_by_correct_peer(Complaints::kHasLeft), 0U);
}

TEST(Complaints, NobodyLeavesUntilAQuorumAgrees) {
  Complaints said({4, 1, true});
  said.add(0, Complaints::kHasLeft, 7);
  said.add(1, Complaints::kAgrees, 5);
  said.add(2, Complaints::kComplains, 6);
  EXPECT_EQ(said.to_agree_on(), 6U);
  EXPECT_EQ(said.to_leave_for(), 0U);
  said.add(2, Complaints::kAgrees, 6);
  EXPECT_EQ(said.to_leave_for(), 5U);
}

}  // namespace
}  // namespace steward
