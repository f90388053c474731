#include "server/ordering/transit.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

using TransitTest = PartTest;

bool leaves(Transit& transit, const Bytes& body) {
  step::Output output;
  output.sends.emplace_back().to = {{1, 0}};
  output.sends.back().body = body;
  transit.finish(output);
  return !output.sends.empty();
}

TEST_F(TransitTest, DropsTheStewardProtocolsCopyOfALargeMessageWhileItMayBeInFlight) {
  const Bytes large(wire::kBulkBytes, 'x');
  EXPECT_TRUE(leaves(transit_, large) && leaves(transit_, large));
  Transit steward(three_sites(WideProtocol::kSteward), box_);
  EXPECT_TRUE(leaves(steward, "small") && leaves(steward, "small") && leaves(steward, large));
  EXPECT_FALSE(leaves(steward, large));
  for (int tick = 0; tick < 100; ++tick) steward.on_timer();
  EXPECT_TRUE(leaves(steward, large));
}

TEST_F(TransitTest, ALargeBatchOfSmallUpdatesIsNoLargeUpdate) {
  transit_.saw(300);
  transit_.saw_event(250'000);
  EXPECT_EQ(transit_.expected_bytes_for(1000), 550'000U);
  transit_.saw(50'000);
  transit_.saw(300);
  EXPECT_EQ(transit_.expected_bytes_for(1000), 2'000'000U);
}

TEST_F(TransitTest, OnlyAShortTimeoutGetsTimeForQueues) {
  transit_.saw(300);
  EXPECT_EQ(transit_.time_for_queues(200ms), 0s);
  transit_.saw(5000);
  EXPECT_EQ(transit_.time_for_queues(200ms), 1800ms);
  EXPECT_EQ(transit_.time_for_queues(3s), 0s);
}

TEST_F(TransitTest, EachUpdateThatIsABodyRenewsTheTimeForQueues) {
  transit_.saw(50'000);
  box_.set_time(box_.now() + 9s);
  transit_.saw(2048);
  box_.set_time(box_.now() + 9s);
  transit_.saw(300);
  EXPECT_EQ(transit_.time_for_queues(200ms), 1800ms);
  box_.set_time(box_.now() + 1s);
  EXPECT_EQ(transit_.time_for_queues(200ms), 0s);
}

TEST_F(TransitTest, ExtendsATimerOnlyOnce) {
  EXPECT_FALSE(transit_.draws_out(5, 0ms));
  EXPECT_TRUE(transit_.draws_out(5, 1s));
  EXPECT_FALSE(transit_.draws_out(5, 1s));
}

}  // namespace
}  // namespace steward::ordering
