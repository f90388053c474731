#include "server/ordering/shared_parts.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class SharedPartsTest : public PartTest {
 protected:
  SharedParts parts_{epoch_, {}, Confirmation::kNeeded, {}, box_};
};

TEST_F(SharedPartsTest, AFullLogClosesTheWindowOfTheSameParts) {
  const wire::BatchPtr large = wire::make_batch({Bytes(FlowControl::kMaxLogBytes, 'x')});
  parts_.flow.on_ordered(1, *large);
  EXPECT_FALSE(parts_.window.take({"client", 1, 1}, 100'000));
  parts_.flow.on_ordered(epoch_.cluster.ordering.checkpoint_interval, *wire::make_batch({}));
  EXPECT_TRUE(parts_.window.take({"client", 1, 1}, 100'000));
  parts_.check_invariants();
}

}  // namespace
}  // namespace steward::ordering
