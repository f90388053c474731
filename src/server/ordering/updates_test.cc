#include "server/ordering/updates.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

using SendUpdatesTest = PartTest;

TEST_F(SendUpdatesTest, ALargeUpdateTravelsAlone) {
  send_updates({{1, 0}}, {"a", "b", Bytes(wire::kBulkBytes, 'x'), "c"}, box_);
  std::vector<int> sizes;
  for (const step::Outgoing& message : take_sent(wire::KIND_FORWARD)) {
    sizes.push_back(body_of<wire::Forward>(message).updates_size());
  }
  EXPECT_EQ(sizes, (std::vector{2, 1, 1}));
}

}  // namespace
}  // namespace steward::ordering
