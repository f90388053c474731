#include "server/ordering/flow_control.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

using FlowControlTest = PartTest;

TEST_F(FlowControlTest, AFullLogClosesTheSharedWindowUntilTheCheckpoint) {
  const wire::BatchPtr large = wire::make_batch({Bytes(1 << 20, 'x')});
  for (Sequence n = 1; n <= 15; ++n) flow_.on_ordered(n, *large);
  EXPECT_FALSE(flow_.is_log_full());
  flow_.on_ordered(16, *large);
  EXPECT_TRUE(flow_.is_log_full());
  EXPECT_FALSE(window_.take({"client", 1, 1}, 100'000));
  flow_.on_ordered(epoch_.cluster.ordering.checkpoint_interval, *large);
  EXPECT_FALSE(flow_.is_log_full());
  EXPECT_TRUE(window_.take({"client", 1, 1}, 100'000));
}

TEST_F(FlowControlTest, TheLogGrowsWithTheWindow) {
  ClusterConfig config = epoch_.cluster;
  config.topology.wide = {.latency = 50ms, .rate_bits_per_s = 200'000'000};
  site::UpdateWindow window = make_update_window(config);
  FlowControl flow(config, window);
  const wire::BatchPtr large = wire::make_batch({Bytes(1 << 20, 'x')});
  for (Sequence n = 1; n <= 31; ++n) flow.on_ordered(n, *large);
  EXPECT_FALSE(flow.is_log_full());
  flow.on_ordered(32, *large);
  EXPECT_TRUE(flow.is_log_full());
}

TEST_F(FlowControlTest, ABatchEndsTheWait) {
  flow_.on_waited(30ms);
  flow_.on_waited(30ms);
  EXPECT_EQ(flow_.waited_since_batch(), 60ms);
  flow_.on_ordered(1, *wire::make_batch({}));
  EXPECT_EQ(flow_.waited_since_batch(), 0ms);
}

}  // namespace
}  // namespace steward::ordering
