#include "server/runtime/window_watch.h"

#include <gtest/gtest.h>

#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

class WatchedWindow : public testing::Test {
 protected:
  WatchedWindow() { config_.sites.resize(2); }

  // The window is full all the time, and the round trip takes 100 ms.
  bool is_outgrown(std::uint64_t bytes_per_s, std::uint64_t queue_us = 0) const {
    WindowWatch watch(config_);
    for (std::uint32_t second = 0; second < 20; ++second) {
      wire::StatusReply seen;
      wire::add_counter(seen, wire::counters::kOrderedBytes, second * bytes_per_s);
      wire::add_counter(seen, wire::counters::kWindowHolds, 1);
      watch.look(seen, second * 1s);
    }
    wire::StatusReply status;
    wire::PeerStatus& peer = *status.add_peers();
    peer.set_site(1);
    peer.set_connected(true);
    peer.mutable_load()->set_round_trip_us(100'000);
    peer.mutable_load()->set_network_queue_us(queue_us);
    watch.fill(status);
    EXPECT_EQ(wire::counter_of(status, wire::counters::kOrderedPerSecond), bytes_per_s);
    EXPECT_EQ(wire::counter_of(status, wire::counters::kWindowHeld), 100U);
    return wire::counter_of(status, wire::counters::kWindowOutgrown) != 0;
  }

  ClusterConfig config_;
};

TEST_F(WatchedWindow, NeitherBusyProcessorsNorFullLinksOutgrowIt) {
  EXPECT_TRUE(is_outgrown(15'000'000));
  EXPECT_FALSE(is_outgrown(2'000'000));
  EXPECT_FALSE(is_outgrown(15'000'000, 80'000));
}

TEST_F(WatchedWindow, MoreThanTheStatedRateOutgrowsItUnlessTheLinksAreEmulated) {
  config_.topology.wide.rate_bits_per_s = 4'000'000;
  EXPECT_FALSE(is_outgrown(500'000));
  EXPECT_TRUE(is_outgrown(1'000'000));
  config_.topology.shape = true;
  EXPECT_FALSE(is_outgrown(1'000'000));
}

}  // namespace
}  // namespace steward::runtime
