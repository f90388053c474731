// Neither a key renewal nor the length of its outage delays a site that returns.
#include <gtest/gtest.h>

#include <string>

#include "reconfiguration.h"

namespace steward::sim {
namespace {

class LateReturn : public Reconfiguration, public testing::WithParamInterface<WideProtocol> {
 protected:
  // Each phase of a renewal in site 1 lasts until its timeout, because a server there is dead.
  void start_with(Duration refresh_interval, Duration think) {
    ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, GetParam());
    if (refresh_interval > 0s) config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = refresh_interval;
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = think;
    world_ = *World::make(config, options);
    start();
    world_->run_for(2s);
    world_->inject(Crash{{1, 3}});
    world_->reconfigurer().set_patience(1s);
  }
  wire::StatusReply status_in(SiteId site) { return world_->machine({site, 0}).server().status(); }

  bool readmits_while(const std::string& phase) {
    const std::uint32_t before = epoch();
    world_->disk_faults().lose_site(2, DiskFaults::Disks::kEmpty);
    EXPECT_TRUE(within(45s, [&] { return status_in(1).refresh_phase() == phase; }));
    world_->reconfigurer().readmit(2);
    return within(5s, [&] { return epoch() > before; });
  }

  void deafen(SiteId site, bool on) {
    for (const SiteId other : {0U, 1U}) {
      world_->inject(
          Block{world_->cluster().servers_of(other), world_->cluster().servers_of(site), on});
    }
  }
};

INSTANTIATE_TEST_SUITE_P(Architectures, LateReturn,
                         testing::Values(WideProtocol::kPaxos, WideProtocol::kSteward),
                         [](const auto& wide) {
                           return wide.param == WideProtocol::kPaxos ? "Composable" : "Steward";
                         });

TEST_P(LateReturn, ARenewalYieldsToAReadmissionAndIsMadeUpFor) {
  start_with(30s, 2s);
  world_->reconfigurer().overlook_renewals(true);
  ASSERT_TRUE(readmits_while("checking"));
  world_->run_for(15s);
  EXPECT_EQ(status_in(1).own_share_epoch(), 1U);
  EXPECT_TRUE(serves(2));
}

TEST_P(LateReturn, ASiteIsReadmittedInEveryPhaseOfARenewal) {
  start_with(30s, 2s);
  for (const char* phase : {"offering", "dealing", "checking", "idle"}) {
    ASSERT_TRUE(readmits_while(phase)) << phase;
    ASSERT_TRUE(serves(2)) << phase;
  }
}

TEST_P(LateReturn, ASiteThatCouldAskButNotHearIsSoonLevel) {
  start_with(0s, 10s);
  deafen(2, true);
  world_->run_for(200s);
  deafen(2, false);
  const Sequence missed = status_in(0).sequence();
  ASSERT_LT(status_in(2).sequence(), missed);
  EXPECT_TRUE(within(10s, [&] { return status_in(2).sequence() >= missed; }));
}

}  // namespace
}  // namespace steward::sim
