#include "cli/cluster/stopped_cluster.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::cli {
namespace {

class StoppedCluster : public testing::Test {
 protected:
  // Three sites of four servers. Those of the first site have executed nothing for a minute.
  StoppedCluster() {
    for (ServerIndex i = 0; i < 4; ++i) statuses_[{0, i}].set_idle_us(60'000'000);
  }
  bool is_stopped(const std::set<ServerId>& refusing = {}) const {
    return is_seen_stopped(cluster_.now(), statuses_, refusing, 10s);
  }

  epochs::ChangingCluster cluster_;
  Statuses statuses_;
};

TEST_F(StoppedCluster, SitesThatDoNotAnswerMayBeAtWork) { EXPECT_FALSE(is_stopped()); }

TEST_F(StoppedCluster, ServersThatAnswerCountOnlyIfTheyExecuteNothing) {
  statuses_[{1, 0}].set_idle_us(60'000'000);
  statuses_[{1, 1}].set_idle_us(1'000);
  EXPECT_FALSE(is_stopped());
  statuses_[{1, 1}].set_idle_us(60'000'000);
  EXPECT_TRUE(is_stopped());
}

TEST_F(StoppedCluster, ARefusedConnectionCountsUnlessAnotherServerHearsThatServer) {
  EXPECT_TRUE(is_stopped({{1, 0}, {1, 1}}));
  wire::PeerStatus& peer = *statuses_[{0, 0}].add_peers();
  peer.set_site(1);
  peer.set_connected(true);
  peer.set_hears(true);
  EXPECT_FALSE(is_stopped({{1, 0}, {1, 1}}));
}

// Three attempts of 20 s each have got no answer.
TEST_F(StoppedCluster, AnAttemptThatWasExecutedButNotAnsweredShowsThatItWorks) {
  const auto is_stopped_if_idle_for = [this](Duration idle) {
    for (const epochs::Member& member : cluster_.now().members()) {
      statuses_[member.id].set_idle_us(static_cast<std::uint64_t>(idle.count()));
    }
    return is_seen_stopped(cluster_.now(), statuses_, {}, quiet_after_attempts(60s, 20s));
  };
  EXPECT_FALSE(is_stopped_if_idle_for(19s));  // It has executed the third attempt.
  EXPECT_FALSE(is_stopped_if_idle_for(39s));  // It has executed the second.
  EXPECT_TRUE(is_stopped_if_idle_for(59s));   // It stopped as the command began.
}

TEST_F(StoppedCluster, AttemptsThatFailAtOnceDoNotMakeABusyClusterLookStopped) {
  EXPECT_EQ(quiet_after_attempts(1s, 20s), 10s);
}

}  // namespace
}  // namespace steward::cli
