#include "server/ordering/pace/overtaking.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

TEST(Overtaking, SmallBatchesAddUpToAFullOneAndNothingIsCarriedOver) {
  Overtaking overtaking(10, 1000, 4);
  EXPECT_FALSE(overtaking.on_ordered(9, 0, {}));
  EXPECT_TRUE(overtaking.on_ordered(50, 0, {}));
  EXPECT_FALSE(overtaking.on_ordered(1, 999, {}));
  EXPECT_TRUE(overtaking.on_ordered(1, 1, {}));
  EXPECT_EQ(overtaking.batches(), 4U);
}

TEST(Overtaking, ATurnEndsWhenAClientIsServedAgain) {
  Overtaking overtaking(10, 1000, 4);
  overtaking.on_ordered(3, 0, {{"a", 1, 1}, {"b", 1, 1}, {"c", 1, 1}});
  EXPECT_EQ(overtaking.turns(), 0U);
  overtaking.on_ordered(2, 0, {{"b", 1, 2}, {"a", 1, 2}});
  EXPECT_EQ(overtaking.turns(), 1U);
  overtaking.on_ordered(100, 0, std::vector<site::UpdateKey>(100, {"a", 1, 3}));
  EXPECT_EQ(overtaking.turns(), 5U) << "one batch counts for at most four turns";
}

}  // namespace
}  // namespace steward::ordering
