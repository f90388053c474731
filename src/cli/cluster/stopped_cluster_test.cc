#include "cli/cluster/stopped_cluster.h"

#include <gtest/gtest.h>

#include "epochs/testing/changing_cluster.h"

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

}  // namespace
}  // namespace steward::cli
