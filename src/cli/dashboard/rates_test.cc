#include "cli/dashboard/rates.h"

#include <gtest/gtest.h>

#include "cli/dashboard/test_cluster.h"
#include "wire/status_counters.h"

namespace steward::cli::dashboard {
namespace {

class RatesTest : public testing::Test {
 protected:
  void add(const Statuses& statuses) {
    rates_.add(now_ += 1s, view_cluster(epoch_of(config_), statuses), statuses);
  }
  const Sample& last() const { return rates_.history().back(); }

  const ClusterConfig config_ = pbft_sites(3);
  Duration now_{0};
  Rates rates_;
};

TEST_F(RatesTest, ThroughputIgnoresAFaultyServer) {
  for (std::uint64_t second = 0; second < 10; ++second) {
    Statuses statuses = healthy_statuses(config_, 50 * second);
    statuses[{0, 0}].set_updates_executed(second % 2 == 0 ? 0 : ~0ULL);
    add(statuses);
  }
  ASSERT_EQ(rates_.history().size(), 9U);
  for (const Sample& sample : rates_.history()) EXPECT_EQ(sample.updates_per_s, 50.0);
}

TEST_F(RatesTest, SitesThatComeIntoSightAreNoBurst) {
  Statuses behind = healthy_statuses(config_, 10);
  std::erase_if(behind, [](const auto& entry) { return entry.first.site != 2; });
  add(behind);
  add(behind);
  EXPECT_EQ(last().updates_per_s, 0.0);
  add(healthy_statuses(config_, 5000));
  EXPECT_FALSE(last().updates_per_s);
}

TEST_F(RatesTest, KeepsOnlyTheLastMinutes) {
  for (int second = 0; second < 400; ++second) add({});
  EXPECT_EQ(last().time - rates_.history().front().time, kHistory);
  EXPECT_FALSE(last().updates_per_s);
}

TEST_F(RatesTest, ANewEpochKeepsTheHistoryAndComparesNoCountersOfDifferentServers) {
  add(healthy_statuses(config_, 0));
  add(healthy_statuses(config_, 50));
  rates_.begin_epoch();
  Statuses renumbered = healthy_statuses(config_, 100);
  wire::add_counter(renumbered[{0, 1}], "client_update_count", 10);
  add(renumbered);
  add(renumbered);
  ASSERT_EQ(rates_.history().size(), 2U);
  EXPECT_EQ(rates_.history().front().updates_per_s, 50.0);
  EXPECT_FALSE(rates_.latency(0));
}

TEST_F(RatesTest, LoadCountsWhatBothEndsReport) {
  Statuses statuses = healthy_statuses(config_);
  add(statuses);
  for (wire::PeerStatus& peer : *statuses[{0, 0}].mutable_peers()) peer.set_bytes_out(1'000'000);
  statuses[{1, 2}].mutable_peers(0)->set_bytes_in(100);
  add(statuses);
  EXPECT_EQ(rates_.bits_per_s(0, 1), 800);
  EXPECT_EQ(rates_.bits_per_s(1, 0), 0);
  EXPECT_EQ(rates_.bits_per_s(0, 2), 0);
}

TEST_F(RatesTest, LatencyIsTheMedianReportAndNamesItsServer) {
  Statuses statuses = healthy_statuses(config_);
  add(statuses);
  const auto report = [&statuses](ServerId id, std::uint64_t sum_us) {
    wire::add_counter(statuses[id], "client_update_count", 10);
    wire::add_counter(statuses[id], "client_update_us", sum_us);
  };
  report({0, 1}, 1'000'000);
  report({1, 2}, 1'200'000);
  report({1, 3}, ~0ULL);
  add(statuses);
  EXPECT_EQ(last().latency_ms, 120.0);
  EXPECT_EQ(rates_.latency(0).value().mean_ms, 100);
  EXPECT_EQ(rates_.latency(0).value().server, (ServerId{0, 1}));
  EXPECT_FALSE(rates_.latency(2));
}

}  // namespace
}  // namespace steward::cli::dashboard
