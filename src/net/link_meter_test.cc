#include "net/link_meter.h"

#include <gtest/gtest.h>

namespace steward::net {
namespace {

class MeteredLink : public testing::Test {
 protected:
  MeteredLink() {
    reading_.heartbeat = reading_.tcp.round_trip = reading_.tcp.least_round_trip = 50ms;
  }

  LinkLoad after(int seconds, std::uint64_t bytes_per_s, Duration held_by_receiver = 0s) {
    for (int i = 0; i < seconds; ++i) {
      reading_.time += 1s;
      reading_.bytes_out += bytes_per_s;
      reading_.tcp.held_by_receiver += held_by_receiver;
      meter_.add(reading_);
    }
    return meter_.load();
  }

  LinkMeter::Reading reading_;
  LinkMeter meter_;
};

TEST_F(MeteredLink, AFullLinkShowsItsRateAndQueuesUntilItsLoadEnds) {
  reading_.heartbeat = 900ms;
  reading_.tcp.round_trip = 200ms;
  reading_.tcp.unsent_bytes = 100'000;
  reading_.queued_bytes = 400'000;
  EXPECT_EQ(after(3, 250'000).backlog_percent, 20U);
  const LinkLoad load = after(20, 250'000);
  EXPECT_EQ(load.round_trip, 50ms);
  EXPECT_EQ(load.network_queue, 150ms);
  EXPECT_EQ(load.own_queue, 2s);
  EXPECT_EQ(load.full_percent, 100U);
  EXPECT_EQ(load.sent_bytes_per_s, 250'000U);
  reading_.heartbeat = 50ms;
  reading_.tcp.unsent_bytes = 0;
  EXPECT_EQ(after(5, 100).network_queue, 0s);
  EXPECT_EQ(after(5, 100).full_percent, 0U);
}

TEST_F(MeteredLink, ABusyReceiverIsNoFullLink) {
  reading_.heartbeat = 3s;
  reading_.tcp.unsent_bytes = 100'000;
  const LinkLoad load = after(20, 250'000, 900ms);
  EXPECT_EQ(load.network_queue + load.own_queue, 0s);
  EXPECT_EQ(load.full_percent, 0U);
}

TEST_F(MeteredLink, AQueueInTheNetworkCountsOnlyForThoseThatFillIt) {
  reading_.heartbeat = reading_.tcp.round_trip = 200ms;
  EXPECT_EQ(after(20, 100).full_percent, 0U);
  EXPECT_EQ(meter_.load().network_queue, 150ms);
  EXPECT_EQ(after(20, 250'000).full_percent, 100U);
  EXPECT_EQ(meter_.load().backlog_percent, 0U);
}

}  // namespace
}  // namespace steward::net
