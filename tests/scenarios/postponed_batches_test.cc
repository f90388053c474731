// A leader spaces its proposals, and begins no batch for what decides nothing
// (docs/protocols/sites.md#when-a-batch-begins). Each test runs version 8 as a control.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "pace_case.h"

namespace steward::sim {
namespace {

class PostponedBatches : public PaceCase {
 protected:
  static constexpr std::uint32_t kVersionWithoutPostponement = 8;

  // Returns the longest wait of the leader site's clients, who write again as soon as they can.
  double round_trips_for_a_write(ClusterConfig config, bool postpones) {
    constexpr Duration kLatency = 150ms;
    config.topology.wide.latency = kLatency;
    WorldOptions options = with_users(90);
    if (!postpones) options.rules = kVersionWithoutPostponement;
    begin(config, options);
    run(2s);
    const std::vector<Duration>& latencies = world_->clients(0).update_latencies();
    const std::size_t before = latencies.size();
    run(2s);
    if (postpones) expect_calm();
    EXPECT_GT(latencies.size(), before + 100);
    Duration longest{0};
    for (std::size_t i = before; i < latencies.size(); ++i)
      longest = std::max(longest, latencies[i]);
    return to_ms(longest) / to_ms(2 * kLatency);
  }

  // Returns the local batches of all sites for each write of a single client.
  double batches_for_a_write(bool postpones) {
    WorldOptions options = with_users(1);
    if (!postpones) options.rules = kVersionWithoutPostponement;
    begin(test_cluster(3, 4), options);
    const Sequence before = local_batches();
    const std::size_t writes = latencies_in(3s).size();
    expect_calm();
    return static_cast<double>(local_batches() - before) / static_cast<double>(writes);
  }

  Sequence local_batches() {
    Sequence batches = 0;
    for (const ServerId id : in_each_site(0)) batches += status(id).local_committed();
    return batches;
  }
};

TEST_F(PostponedBatches, KeepTheWindowOpenOnLongLinks) {
  EXPECT_LT(round_trips_for_a_write(test_cluster(3, 4), true), 1.2);
  EXPECT_GT(round_trips_for_a_write(test_cluster(3, 4), false), 1.2);
}

TEST_F(PostponedBatches, KeepTheWindowOpenUnderTheStewardProtocol) {
  const ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  EXPECT_LT(round_trips_for_a_write(config, true), 1.2);
  EXPECT_GT(round_trips_for_a_write(config, false), 1.2);
}

TEST_F(PostponedBatches, LeaveALoneWriteAboutFourLocalBatches) {
  EXPECT_LT(batches_for_a_write(true), 4.5);
  EXPECT_GT(batches_for_a_write(false), 6);
}

}  // namespace
}  // namespace steward::sim
