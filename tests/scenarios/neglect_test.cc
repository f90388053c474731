// A Byzantine leader site orders all updates, but keeps its messages from one site, while the
// others discard their batches quickly (docs/protocols/pace.md#a-neglected-site).
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "pace_case.h"

namespace steward::sim {
namespace {

class Neglect : public PaceCase {
 protected:
  static constexpr SiteId kVictim = 2;

  // The leader site still answers echoes, so that no link seems broken.
  void begin_neglect() {
    ClusterConfig config = test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
    config.ordering.wide_checkpoint_interval = 4;
    begin(config);
    const auto withhold = [](const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) {
      if (parcel.to.site != kVictim || parcel.message.kind == wire::KIND_PACE) {
        out.push_back(std::move(parcel));
      }
    };
    world_->corruption().corrupt_site(0, std::make_unique<Rewriting>(withhold));
  }

  void expect_victim_to_be_served_for(Sequence batches) {
    const auto& victim = world_->clients(kVictim).update_latencies();
    const auto& other = world_->clients(1).update_latencies();
    const auto victim_before = std::ssize(victim);
    const auto other_before = std::ssize(other);
    const Sequence end = world_->checker().agreed() + batches;
    ASSERT_TRUE(run_until([&] { return world_->checker().agreed() > end; }, 120s));
    ASSERT_GT(std::ssize(other), other_before);
    ASSERT_GE(3 * (std::ssize(victim) - victim_before), 2 * (std::ssize(other) - other_before));
    std::vector<Duration> waits(victim.begin() + victim_before, victim.end());
    std::vector<Duration> usual(other.begin() + other_before, other.end());
    std::ranges::sort(waits);
    std::ranges::sort(usual);
    // A crossing includes the 1 to 2 ms in which a site signs and orders the message.
    const Duration crossing = longest_latency(config_) + 2ms;
    EXPECT_LE(waits[waits.size() / 2] / 1ms, (usual[usual.size() / 2] + crossing) / 1ms);
    EXPECT_LE(waits.back() / 1ms, (usual.back() + 2 * crossing) / 1ms);
    EXPECT_EQ(status({1, 0}).wide_view(), 0U);
  }
};

TEST_F(Neglect, CostsTheVictimOnlyTheWayThroughAnotherSite) {
  begin_neglect();
  world_->run_for(8s);
  expect_victim_to_be_served_for(150);
}

// The first request for relays lapses meanwhile.
TEST_F(Neglect, OfAReturningSiteEndsForGood) {
  begin_neglect();
  world_->inject(CutSite{kVictim, true});
  world_->run_for(3s);
  world_->inject(CutSite{kVictim, false});
  world_->run_for(20s);
  expect_victim_to_be_served_for(1100);
}

}  // namespace
}  // namespace steward::sim
