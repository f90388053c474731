#include "server/state/fork_watch.h"

#include <gtest/gtest.h>

#include "crypto/sha256.h"

namespace steward::state {
namespace {

class ForkWatchTest : public ::testing::Test {
 protected:
  ForkWatchTest() {
    config_.site_faults = 1;
    config_.sites.resize(3);
    for (SiteConfig& site : config_.sites) {
      site.protocol = LocalProtocol::kPbft;
      site.faults = 1;
      site.servers.resize(4);
    }
    watch_.on_checkpoint(8, crypto::sha256("own"));
    watch_.on_checkpoint(16, crypto::sha256("own"));
  }

  void answer(ServerId from, Sequence sequence, const char* state) {
    wire::DigestAnswer answer;
    answer.set_sequence(sequence);
    answer.set_digest(crypto::sha256(state).str());
    watch_.on_answer(from, answer);
  }
  void vouch(SiteId site, Sequence sequence, const char* state) {
    answer({site, 0}, sequence, state);
    answer({site, 1}, sequence, state);
  }
  int alarms() const {
    wire::StatusReply status;
    watch_.add_status(status);
    return status.fork().sites_size();
  }
  std::size_t asked_in_next_round() {
    box_.output() = {};
    watch_.on_timer();
    return box_.output().sends.empty() ? 0 : box_.output().sends[0].to.size();
  }

  ClusterConfig config_;
  step::Outbox box_{{0, 0}, 4};
  ForkWatch watch_{config_, box_};
};

TEST_F(ForkWatchTest, OneLiarInEachSiteOnlyMakesTheServerAskAll) {
  EXPECT_EQ(asked_in_next_round(), 2U);
  for (int times = 0; times < 3; ++times) {
    for (SiteId site = 0; site < 3; ++site) answer({site, 3}, 16, "other");
  }
  EXPECT_EQ(alarms(), 0);
  ASSERT_EQ(box_.output().sends.size(), 2U) << "once in each round";
  EXPECT_EQ(box_.output().sends[1].to.size(), 8U);
  vouch(1, 16, "own");
  vouch(2, 16, "own");
  EXPECT_EQ(asked_in_next_round(), 0U);
}

TEST_F(ForkWatchTest, OnlyAQuorumWithOneDigestAtOneCheckpointStopsTheServer) {
  vouch(1, 8, "other");
  EXPECT_EQ(alarms(), 1);
  vouch(2, 8, "third");
  vouch(2, 16, "other");
  EXPECT_EQ(alarms(), 2);
  EXPECT_FALSE(watch_.has_stopped());
  vouch(1, 16, "other");
  EXPECT_TRUE(watch_.has_stopped());
  EXPECT_TRUE(box_.output().sync);
}

TEST_F(ForkWatchTest, AnAlarmEndsWithALaterCheckpointAndNotWithAnEarlierOne) {
  vouch(1, 16, "other");
  vouch(1, 8, "own");
  EXPECT_EQ(alarms(), 1);
  watch_.on_checkpoint(24, crypto::sha256("own"));
  vouch(1, 24, "own");
  EXPECT_EQ(alarms(), 0);
}

TEST_F(ForkWatchTest, AnAlarmDisputesTheStateUntilAQuorumConfirmsTheNewestCheckpoint) {
  vouch(2, 8, "own");
  EXPECT_FALSE(watch_.is_disputed());
  vouch(1, 16, "other");
  EXPECT_TRUE(watch_.is_disputed());
  vouch(2, 0, "unknown");
  answer({2, 3}, 16, "own");
  EXPECT_TRUE(watch_.is_disputed());
  vouch(2, 16, "own");
  EXPECT_FALSE(watch_.is_disputed());
}

TEST_F(ForkWatchTest, AByzantineSiteDisputesTheStateOnlyUntilTheOthersHaveAnswered) {
  config_.wide = WideProtocol::kPbft;
  config_.sites.push_back(config_.sites[0]);
  vouch(2, 16, "own");
  watch_.on_checkpoint(24, crypto::sha256("own"));
  vouch(1, 24, "other");
  vouch(3, 0, "unknown");
  EXPECT_TRUE(watch_.is_disputed()) << "site 2 has not answered since the newest checkpoint";
  vouch(2, 0, "unknown");
  EXPECT_FALSE(watch_.is_disputed());
}

TEST_F(ForkWatchTest, AnAlarmAndItsEndSurviveARestart) {
  const auto is_disputed_after_restart = [this] {
    wire::ForkStatus stored;
    EXPECT_TRUE(stored.ParseFromString(box_.output().write.puts.back().second.value_or("?")));
    ForkWatch next(config_, box_);
    next.open(stored, {{16, crypto::sha256("own").str()}});
    EXPECT_FALSE(next.has_stopped());
    return next.is_disputed();
  };
  vouch(1, 16, "other");
  EXPECT_TRUE(is_disputed_after_restart());
  vouch(1, 16, "own");
  EXPECT_FALSE(is_disputed_after_restart());
}

}  // namespace
}  // namespace steward::state
