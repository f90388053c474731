// A cluster with epoch recovery does not stay stopped when its disks have forgotten nothing
// (docs/protocols/state-loss.md#complete-copies, docs/protocols/epochs.md#starting-an-epoch).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "returning_site.h"
#include "sim/faults/restored_cluster.h"

namespace steward::sim {
namespace {

class SafeStop : public ReturningSiteCase, public testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    const WideProtocol wide =
        GetParam() == "Steward" ? WideProtocol::kSteward : WideProtocol::kPaxos;
    const auto local = GetParam() == "Trusted" ? LocalProtocol::kTrusted : LocalProtocol::kPbft;
    ClusterConfig config = cluster_around(2, local, wide);
    config.epoch_recovery = true;
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = 250ms;
    world_ = *World::make(config, options);
    world_->reconfigurer();
    world_->start_clients();
    ASSERT_TRUE(within(10s, [this] { return vote(everybody()); }));
    ASSERT_TRUE(acknowledges(2));
    world_->run_for(2s);
  }

  std::vector<ServerId> everybody() const {
    std::vector<ServerId> all;
    for (const auto& [id, machine] : world_->machines()) all.push_back(id);
    return all;
  }
  bool is_held(ServerId id) { return status(id).quarantine().needs_readmission(); }
  void attest() { attest_all_copies(*world_, world_->chain().current().keys->operators.front()); }
};

TEST_P(SafeStop, AnIntactSiteThatMissedTheFirstChangeCompletesAQuorum) {
  strike<Crash>(members_of(2));
  world_->reconfigurer().readmit(2);
  ASSERT_TRUE(within(60s, [this] { return epoch() == 1; }));
  ASSERT_TRUE(acknowledges(1));
  strike<Restart>(members_of(2));
  expect_to_stand_in_for(0, 2);  // Site 0 stops before it has heard from site 2.
}

TEST_P(SafeStop, CompleteCopiesOfAllMachinesGoOnOnceTheyAreAttested) {
  restore_all_machines(*world_);
  world_->run_for(5s);
  ASSERT_TRUE(is_held({0, 0}) && is_held({1, 0}) && is_held({2, 0}));
  attest();
  ASSERT_TRUE(within(10s, [this] { return vote(everybody()); }));
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_TRUE(within(10s, [this] { return vote(everybody()); }));
  expect_to_stand_in_for(1, 2);
}

TEST_P(SafeStop, ASnapshotInQuarantineCoversTheLogAndMakesNoServerSpeak) {
  restore_all_machines(*world_);
  bool has_spoken = false;
  world_->network().lose([&has_spoken](ServerId /*from*/, ServerId /*to*/, const Bytes& frame) {
    wire::Envelope envelope;
    has_spoken |= envelope.ParseFromString(frame) && envelope.kind() != wire::KIND_INTRODUCTION &&
                  envelope.kind() != wire::KIND_TRUSTED_SITE;
    return false;
  });
  for (const ServerId id : everybody()) ask_for_snapshot(*world_, world_->machine(id));
  world_->run_for(5s);
  world_->network().lose([](ServerId, ServerId, const Bytes&) { return false; });
  EXPECT_GT(status(members_of(2).back()).sequence(), 0U);
  EXPECT_FALSE(has_spoken);
  cut_power({{2, 1}});
  attest();
  ASSERT_TRUE(within(10s, [this] { return vote(everybody()); }));
  expect_to_stand_in_for(1, 2);
}

TEST_P(SafeStop, TheCopiesOfTwoSitesReadmitAThirdThatIsEmpty) {
  restore_all_machines(*world_);
  strike<Wipe>(members_of(1));
  strike<Restart>(members_of(1));
  ASSERT_TRUE(within(10s, [this] { return is_held({1, 0}); }));
  attest();
  ASSERT_TRUE(within(30s, [this] {
    world_->inject(DeclareGone{1});
    return vote(members_of(0)) && vote(members_of(2));
  }));
  EXPECT_TRUE(is_held({1, 0}));
  world_->reconfigurer().readmit(1);
  ASSERT_TRUE(within(60s, [this] { return epoch() == 1 && vote(everybody()); }));
  expect_to_stand_in_for(2, 1);
}

TEST_P(SafeStop, OneEmptyServerDoesNotHoldUpTheCopies) {
  restore_all_machines(*world_);
  const std::vector<ServerId> empty = {ServerId{2, 2}};
  strike<Wipe>(empty);
  strike<Restart>(empty);
  ASSERT_TRUE(within(10s, [this] { return is_held({2, 2}); }));
  attest();
  ASSERT_TRUE(within(60s, [this] {
    if (GetParam() == "Trusted") world_->inject(DeclareGone{2, ServerIndex{2}});
    return vote(everybody());
  }));
}

INSTANTIATE_TEST_SUITE_P(Architectures, SafeStop,
                         testing::Values("Composable", "Steward", "Trusted"),
                         [](const auto& one) { return one.param; });

}  // namespace
}  // namespace steward::sim
