#include "cli/status/wide_links.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"
#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

class WideLinks : public testing::Test, protected ConnectedSites {
 protected:
  WideLinks() {
    for (auto& [id, status] : statuses) {
      for (wire::PeerStatus& peer : *status.mutable_peers()) {
        peer.set_connected(true);
        if (peer.site() != id.site) peer.mutable_load()->set_round_trip_us(50'000);
      }
    }
  }

  wire::PeerLoad& load(ServerId server, ServerId other) {
    return *std::ranges::find_if(*statuses.at(server).mutable_peers(), [other](const auto& peer) {
              return ServerId{peer.site(), peer.server()} == other;
            })->mutable_load();
  }
  void sees_queue(ServerId server, SiteId site) {
    for (ServerIndex peer = 0; peer < 4; ++peer)
      load(server, {site, peer}).set_network_queue_us(150'000);
  }
  void ends_claim_full_link() {
    load({0, 0}, {1, 0}).set_backlog_percent(100);
    load({0, 0}, {1, 0}).set_full_percent(100);
    load({0, 0}, {1, 0}).set_sent_bytes_per_s(240'000);
    load({1, 0}, {0, 0}).set_received_bytes_per_s(238'000);
    sees_queue({0, 0}, 1);
    sees_queue({1, 0}, 0);
  }
  void fill_link() {
    ends_claim_full_link();
    sees_queue({0, 1}, 1);
    sees_queue({1, 1}, 0);
  }
  void outgrows(ServerId server, std::uint64_t held_percent) {
    wire::add_counter(statuses[server], wire::counters::kWindowOutgrown, 1);
    wire::add_counter(statuses[server], wire::counters::kWindowHeld, held_percent);
    wire::add_counter(statuses[server], wire::counters::kOrderedPerSecond, 20'000'000);
  }
  RateAdvice advice() const { return advise_on_rate(config, statuses).value_or(RateAdvice()); }
};

TEST_F(WideLinks, EachMeasuredDirectionHasARow) {
  config.topology.wide.rate_bits_per_s = 2'000'000;
  fill_link();
  const std::string text = describe_wide_links(config, statuses);
  EXPECT_NE(text.find("a to b       50 ms    150 ms  100%   1.9Mbit/s        96%\n"),
            std::string::npos)
      << text;
  EXPECT_EQ(wide_links(config, statuses).size(), 6U);
  EXPECT_EQ(describe_wide_links(config, ConnectedSites().statuses), "");
}

TEST_F(WideLinks, AFullLinkNeedsItsRateStated) {
  EXPECT_EQ(advice().setting, "");
  fill_link();
  EXPECT_EQ(advice().setting, "missing");
  EXPECT_EQ(advice().command,
            "steward cluster set topology.wide_rate=1.9Mbit/s topology.wide_latency=25ms");
  config.topology.wide = {20ms, 100'000'000, 0};
  EXPECT_EQ(advice().setting, "too_high");
  EXPECT_EQ(advice().command, "steward cluster set topology.wide_rate=1.9Mbit/s");
  config.topology.wide.rate_bits_per_s = 3'500'000;
  EXPECT_EQ(advice().setting, "");
}

TEST_F(WideLinks, ALiarInEachSiteForgesNoAdvice) {
  ends_claim_full_link();
  for (SiteId site = 0; site < 3; ++site) outgrows({site, 0}, 100);
  EXPECT_EQ(advice().setting, "");
  std::erase_if(statuses, [](const auto& one) { return one.first.server != 0; });
  EXPECT_EQ(advice().setting, "");
}

TEST_F(WideLinks, ALiarChoosesNeitherTheRateNorTheDirectionOfAFullLink) {
  fill_link();
  for (const std::uint64_t lie : {~0ULL, 1000ULL}) {
    load({0, 0}, {1, 0}).set_sent_bytes_per_s(lie);
    EXPECT_NE(advice().command.find("=RATE"), std::string::npos);
  }
  config.topology.wide.rate_bits_per_s = 2'000'000;
  load({1, 3}, {0, 3}).set_backlog_percent(100);
  EXPECT_EQ(advice().setting, "");
}

TEST_F(WideLinks, CompressionDoesNotMakeACorrectRateTooLow) {
  for (ServerIndex server = 0; server < 3; ++server) outgrows({0, server}, 90);
  config.topology.wide.rate_bits_per_s = 50'000'000;
  config.topology.wide.latency = 25ms;
  load({0, 0}, {1, 0}).set_sent_bytes_per_s(5'000'000);
  EXPECT_EQ(advice().setting, "too_low");
  wire::add_counter(statuses[{0, 0}], runtime::counters::kCompressionSaved, 1'000'000);
  EXPECT_EQ(advice().setting, "");
  load({0, 0}, {1, 0}).set_sent_bytes_per_s(10'000'000);
  EXPECT_EQ(advice().setting, "too_low");
}

TEST_F(WideLinks, AnOutgrownWindowMattersOnlyWhileItHoldsUpdatesBack) {
  outgrows({0, 1}, 0);
  outgrows({0, 2}, 0);
  EXPECT_EQ(advice().setting, "");
  outgrows({0, 0}, 90);
  EXPECT_EQ(advice().limit, "window");
  EXPECT_EQ(advice().command,
            "steward cluster set topology.wide_rate=320Mbit/s topology.wide_latency=25ms");
  config.topology.wide.rate_bits_per_s = 50'000'000;
  EXPECT_EQ(advice().setting, "too_low");
  config.topology.wide.rate_bits_per_s = 200'000'000;
  EXPECT_EQ(advice().command, "steward cluster set topology.wide_latency=25ms");
}

}  // namespace
}  // namespace steward::cli
