// A leader spaces its proposals, and begins no batch for what decides nothing
// (docs/protocols/sites.md#when-a-batch-begins). Version 8 serves as a control.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "pace_case.h"
#include "reconfiguration.h"

namespace steward::sim {
namespace {

class PostponedBatches : public PaceCase {
 protected:
  static constexpr std::uint32_t kVersionWithoutPostponement = 8;

  // Returns the longest wait of the leader site's clients, who write again as soon as they can.
  // On these links, the pause between proposals exceeds the allowance of a local leader.
  double round_trips_for_a_write(ClusterConfig config) {
    constexpr Duration kLatency = 300ms;
    config.topology.wide.latency = kLatency;
    begin(config, with_users(90));
    run(5s);  // The windows for bodies grow meanwhile.
    const std::vector<Duration>& latencies = world_->clients(0).update_latencies();
    const std::size_t before = latencies.size();
    run(4s);
    expect_calm();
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
  EXPECT_LT(round_trips_for_a_write(test_cluster(3, 4)), 1.2);
}

TEST_F(PostponedBatches, KeepTheWindowOpenUnderTheStewardProtocol) {
  const ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  EXPECT_LT(round_trips_for_a_write(config), 1.2);
}

TEST_F(PostponedBatches, LeaveALoneWriteAboutFourLocalBatches) {
  EXPECT_LT(batches_for_a_write(true), 4.5);
  EXPECT_GT(batches_for_a_write(false), 6);
}

TEST_F(PostponedBatches, BlameNobodyAtAChangeAndEndWithTheLoad) {
  for (ClusterConfig config : {test_cluster(3, 3, LocalProtocol::kTrusted),
                               test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward),
                               test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)}) {
    config.topology.wide.latency = 300ms;
    begin(config, with_users(24));
    (void)take_probe_counts();
    // At some moments, the switch loses a message to a node that has not entered the next epoch
    // yet. Its link is rightly charged for the repeat, which is not the subject here.
    run(6340ms);
    EXPECT_GT(take_probe_counts().at("leader spaces its proposals"), 0U);
    expect_calm();

    world_->reconfigurer().change(adding_client("later"));
    ASSERT_TRUE(run_until([this] { return world_->reconfigurer().is_idle(); }, 30s));
    ASSERT_EQ(world_->chain().current().number, 1U);
    EXPECT_GT(latencies_in(6s).size(), 24U);
    world_->stop_clients();
    run(5s);
    const Sequence batches = local_batches();
    run(5s);
    EXPECT_EQ(local_batches(), batches);
    expect_calm();
  }
}

}  // namespace
}  // namespace steward::sim
