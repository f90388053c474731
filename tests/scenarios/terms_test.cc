// Up to cluster version 7, the servers of a site can take turns as its leader
// (docs/changing.md#releases-and-cluster-versions).
#include <gtest/gtest.h>

#include "sim/attacks/steady_attack.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

constexpr Duration kTerm = 10s;

class TermsCase : public WorldCase {
 protected:
  void begin_with(ClusterConfig config, Duration term, Duration think) {
    config_ = std::move(config);
    config_.timeouts.leader_term = term;
    WorldOptions options;
    options.rules = 7;
    options.workload.users = 1;
    options.workload.think = think;
    world_ = *World::make(config_, options);
    world_->start_clients();
  }
};

class TermsOfVersion7 : public TermsCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  void begin(Duration term) { begin_with(GetParam().config, term, 50ms); }

  std::uint64_t updates_in(Duration time) {
    const std::uint64_t before = updates();
    world_->run_for(time);
    return updates() - before;
  }
};

TEST_P(TermsOfVersion7, LeaveASlowLeaderOnlyItsShareOfTheTime) {
  begin(kTerm);
  const std::uint64_t undisturbed = updates_in(4s);
  begin(kTerm);
  ASSERT_TRUE(begin_steady_attack(*world_, "slow-leader"));
  EXPECT_LT(updates_in(8s), undisturbed);
  const std::uint64_t half_the_usual = undisturbed * 40 / 4 / 2;
  EXPECT_GT(updates_in(40s), half_the_usual);
}

TEST_P(TermsOfVersion7, DoNotEndInAnIdleSite) {
  begin(2s);
  world_->run_for(7s);
  world_->inject(Crash{{0, 2}});
  world_->run_for(500ms);
  world_->stop_clients();
  world_->run_for(10s);
  world_->inject(Restart{{0, 2}});  // Catching up is no reason to ask for a view alone.
  world_->run_for(10s);
  const View view = status({0, 0}).local_view();
  EXPECT_GE(view, 3U);
  world_->run_for(20s);
  for (ServerIndex i = 0; i < 4; ++i) {
    EXPECT_EQ(status({0, i}).local_view(), view);
    EXPECT_FALSE(status({0, i}).local_changing());
  }
}

class TermsOfVersion7InOneSite : public TermsCase {
 protected:
  void begin(Duration term, Duration think) { begin_with(test_cluster(1, 4), term, think); }
};

TEST_F(TermsOfVersion7InOneSite, DoNotLengthenAFailoverUnderLightLoad) {
  begin(4s, 1s);
  world_->run_for(61s);
  const View view = status({0, 0}).local_view();
  ASSERT_GE(view, 10U);
  const auto leader = static_cast<ServerIndex>(view % 4);
  world_->inject(Crash{{0, leader}});
  world_->run_for(2 * config_.timeouts.view_change + config_.timeouts.client_retry);
  const std::uint64_t before = updates();
  world_->run_for(3s);
  EXPECT_GT(updates(), before);
}

// Each rotation times out once at the crashed server, and has too few batches to halve the timeout.
TEST_F(TermsOfVersion7InOneSite, DoNotLengthenTheWaitForACrashedServerInEachRotation) {
  begin(2s, 1500ms);
  world_->inject(Crash{{0, 2}});
  world_->run_for(100s);
  const View view = status({0, 0}).local_view();
  world_->run_for(40s);
  EXPECT_GE(status({0, 0}).local_view(), view + 12);
}

TEST_F(TermsOfVersion7InOneSite, EndThoughTheyExpiredWhileServersCouldNotVote) {
  begin(10s, 100ms);
  world_->run_for(2s);
  for (ServerIndex i = 0; i < 4; ++i) world_->inject(Crash{{0, i}});
  for (const ServerIndex i : {1U, 2U}) world_->inject(Restart{{0, i}});
  world_->run_for(12s);
  for (const ServerIndex i : {0U, 3U}) world_->inject(Restart{{0, i}});
  world_->run_for(1s);
  EXPECT_EQ(status({0, 3}).local_view(), 1U) << where_they_are();
}

INSTANTIATE_TEST_SUITE_P(Compositions, TermsOfVersion7,
                         testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                                         NamedCluster{"Steward",
                                                      test_cluster(3, 4, LocalProtocol::kPbft,
                                                                   WideProtocol::kSteward)}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
