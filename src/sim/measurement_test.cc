#include "sim/measurement.h"

#include <gtest/gtest.h>

#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

MeasureOptions with_writers(std::uint32_t clients) {
  MeasureOptions options;
  options.world.workload.total_users = clients;
  options.world.workload.read_percent = 0;
  return options;
}

Measurement measured(const ClusterConfig& config, const MeasureOptions& options) {
  return measure(config, options).value();
}

// The wide-area and local rounds of the papers' table 2.
void expect_rounds(ClusterConfig config, double wide, double local) {
  config.ordering.optimised = false;
  MeasureOptions options = with_writers(1);
  options.world.workload.think = 1s;
  const Rounds rounds = measured(config, options).rounds;
  EXPECT_EQ(rounds.wide, wide);
  EXPECT_EQ(rounds.local, local);
}

TEST(Measurement, CountsTheRoundsOfThePapers) {
  expect_rounds(test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward), 2, 4);
  expect_rounds(test_cluster(3, 4), 2, 11);
  expect_rounds(test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft), 3, 15);
}

TEST(Measurement, ClassicPbftOverFivePlacesCrossesTheWideAreaFourTimesForAClientOfTheLeader) {
  MeasureOptions options = with_writers(1);
  options.world.testbed = make_testbed("pairs", 5, {50ms, 0, 0}).value();
  options.world.testbed->spreads_servers = options.world.workload.is_spread = true;
  options.world.workload.processes = 5;
  options.world.workload.think = 1s;
  EXPECT_NEAR(to_ms(measured(test_cluster(1, 7), options).updates.median), 200, 10);
}

TEST(Measurement, TheRateIsTheClientsOverTheirLatency) {
  const Measurement found = measured(test_cluster(3, 1, LocalProtocol::kSingle), with_writers(7));
  EXPECT_NEAR(found.updates_per_s * to_ms(found.updates.mean) / 1e3, 7, 0.1);
  EXPECT_LT(found.link_load, 0.1);
}

TEST(Measurement, NoticesAFullLink) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.topology.wide.rate_bits_per_s = 1'000'000;
  MeasureOptions options = with_writers(60);
  options.world.workload.payload_bytes = 1000;
  const Measurement found = measured(config, options);
  EXPECT_NEAR(found.link_load, 1, 0.05);
  EXPECT_LT(found.updates_per_s, 125);
}

TEST(Measurement, RedundantCopiesDivideTheRateOfAFullLink) {
  const auto with_copies = [](std::uint32_t copies) {
    ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
    config.topology.wide.rate_bits_per_s = 1'000'000;
    MeasureOptions options = with_writers(30);
    options.world.workload.payload_bytes = 1000;
    options.world.testbed = make_testbed("pairs", 3, {50ms, 1'000'000, 0}).value();
    options.world.testbed->copies = copies;
    return measured(config, options);
  };
  const Measurement once = with_copies(1);
  const Measurement twice = with_copies(2);
  EXPECT_NEAR(twice.updates_per_s / once.updates_per_s, 0.5, 0.1);
  EXPECT_GT(twice.per_update.wide_bytes, 1.5 * once.per_update.wide_bytes);
}

TEST(Measurement, ServersThatShareACoreAreSlower) {
  MeasureOptions options = with_writers(4);
  options.duration = 100ms;
  const double alone = measured(test_cluster(1, 4), options).updates_per_s;
  options.world.cores = 1;
  const Measurement shared = measured(test_cluster(1, 4), options);
  EXPECT_LT(shared.updates_per_s, 0.6 * alone);
  EXPECT_LT(shared.processor_load, 0.4);
}

TEST(Measurement, TheUnoptimisedFormSignsForEachUpdate) {
  ClusterConfig config = test_cluster(3, 3, LocalProtocol::kPaxos);
  MeasureOptions options = with_writers(30);
  options.duration = 200ms;
  config.ordering.optimised = false;
  EXPECT_GT(measured(config, options).per_update.shares, 0.95);
  config.ordering.optimised = true;
  EXPECT_LT(measured(config, options).per_update.shares, 0.8);
}

TEST(Measurement, RefusesAnAttackThatTheClusterDoesNotTolerate) {
  MeasureOptions options = with_writers(1);
  options.attack = "byzantine-site";
  EXPECT_FALSE(measure(test_cluster(3, 4), options).ok());
  options.attack = "wrong-shares";
  EXPECT_FALSE(measure(test_cluster(3, 3, LocalProtocol::kPaxos), options).ok());
}

TEST(Measurement, LastsTenSecondsIfASlowAttackerIsReplacedLate) {
  ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  MeasureOptions options = with_writers(4);
  options.attack = "stalling-site";
  for (const Duration budget : {2s, 8s}) {
    config.timeouts.wide_view_change = budget;
    const Measurement found = measured(config, options);
    EXPECT_EQ(found.view_changes, 1U);
    EXPECT_EQ(found.measured >= 10s, budget == 8s);
  }
}

OverloadReport overload_of_single_servers(const HeavyLoad& load) {
  MeasureOptions options;
  options.true_links = {25ms, 1'000'000, 0};
  return measure_overload(test_cluster(3, 1, LocalProtocol::kSingle), options, load).value().report;
}

TEST(MeasureOverload, BelowCapacityTheGoodputIsTheOfferedLoad) {
  const OverloadReport report = overload_of_single_servers(
      {.value_bytes = 10'000, .offered_bits_per_s = 400'000, .duration = 10s});
  EXPECT_EQ(report.sent_bytes, 500'000U);
  EXPECT_EQ(report.acknowledged_bytes, report.sent_bytes);
  EXPECT_NEAR(report.goodput_bytes_per_s, 50'000, 2'500);
  EXPECT_NEAR(report.link_bytes_per_sent_byte(), 3, 0.5);
  EXPECT_LT(report.recovery, 1s);
}

TEST(MeasureOverload, BeyondTheTrueCapacityWritesAreSkippedOrFail) {
  const OverloadReport report = overload_of_single_servers(
      {.value_bytes = 10'000, .offered_bits_per_s = 8'000'000, .duration = 3s, .deadline = 2s});
  EXPECT_EQ(report.sent_bytes / 10'000 + report.skipped_writes, 300U);
  EXPECT_GT(report.skipped_writes, 0U);
  EXPECT_GT(report.failed_writes, 0U);
  EXPECT_EQ(report.acknowledged_bytes + report.failed_writes * 10'000, report.sent_bytes);
  EXPECT_GT(report.recovery, 1s);
}

}  // namespace
}  // namespace steward::sim
