#include "server/runtime/vote_watch.h"

#include <gtest/gtest.h>

#include <set>

#include "protocol/agreement/testing/verifier.h"

namespace steward::runtime {
namespace {

// Server 0 watches a PBFT site of four.
class VoteWatchTest : public testing::Test {
 protected:
  using Servers = std::set<ServerIndex>;

  VoteWatchTest() {
    vote_.mutable_prepare()->set_sequence(1);
    for (ServerIndex peer = 1; peer < 4; ++peer) {
      status_.add_peers()->set_server(peer);
      links_.peers.emplace_back().id = {0, peer};
      links_.peers.back().hears = true;
    }
  }

  static ClusterConfig one_site() {
    ClusterConfig config;
    config.sites.emplace_back().servers.resize(4);
    return config;
  }

  void receive(ServerIndex from, const wire::AgreementMessage& body) {
    const agreement::Received received = TestVerifier::vouch({from, body, nullptr, {}});
    watch_.on_received({0, from}, verify::LocalAgreement{received.message, {}});
  }
  void send_vote(std::vector<ServerId> to) {
    step::Outgoing message;
    message.to = std::move(to);
    message.kind = wire::KIND_AGREEMENT;
    message.body = vote_.SerializeAsString();
    watch_.on_sent(message);
  }
  void idle(Duration time) { watch_.look(status_, links_, now_ += time); }
  void decide(int rounds, const Servers& voters) {
    for (int round = 0; round < rounds; ++round) {
      if (voters.contains(0)) send_vote({{0, 1}, {0, 2}, {0, 3}});
      for (const ServerIndex voter : voters) receive(voter, vote_);
      status_.set_local_committed(status_.local_committed() + 1);
      idle(1s);
    }
  }

  wire::StatusReply filled() const {
    wire::StatusReply status = status_;
    watch_.fill(status, now_);
    return status;
  }
  Servers missing() const {
    Servers servers;
    const wire::StatusReply status = filled();
    for (const wire::PeerStatus& peer : status.peers()) {
      if (peer.votes_missing_us() > 0) servers.insert(peer.server());
    }
    return servers;
  }

  const ClusterConfig config_ = one_site();
  VoteWatch watch_{config_, {0, 0}};
  wire::AgreementMessage vote_;
  wire::StatusReply status_;
  net::LinksStats links_;
  Duration now_{0};
};

TEST_F(VoteWatchTest, APeerIsMissedUntilItVotesWhateverElseItSends) {
  decide(10, {0, 1, 2});
  EXPECT_EQ(missing(), Servers{});
  decide(1, {0, 1, 2});
  wire::AgreementMessage no_vote;
  no_vote.mutable_status()->set_committed(11);
  receive(3, no_vote);
  watch_.on_received({0, 3}, verify::ShareReceived{});
  EXPECT_EQ(missing(), Servers{3});
  receive(3, {});  // This stands for a redundant vote.
  EXPECT_EQ(missing(), Servers{});
}

TEST_F(VoteWatchTest, IdleTimeAndCatchingUpAccuseNobody) {
  decide(1, {0, 1, 2});
  for (int second = 0; second < 60; ++second) idle(1s);
  decide(1, {0, 1, 2});
  decide(12, {1});
  EXPECT_EQ(missing(), Servers{});
}

TEST_F(VoteWatchTest, AFindingIsWithheldWhileTheSiteIsIdleButNotWhileUpdatesWait) {
  decide(20, {0, 1, 2});
  idle(VoteWatch::kIdleAfter);
  EXPECT_EQ(missing(), Servers{});
  status_.set_standstill_us(5'000'000);
  EXPECT_EQ(missing(), Servers{3});
}

TEST_F(VoteWatchTest, APeerThatWasAwayOrHasRestartedBeginsAnew) {
  links_.peers.back().hears = false;
  decide(20, {0, 1, 2});
  links_.peers.back().hears = true;
  EXPECT_EQ(missing(), Servers{});
  decide(20, {0, 1, 2});
  verify::Introduced introduced;
  introduced.body.mutable_hello();
  watch_.on_received({0, 3}, introduced);
  EXPECT_EQ(missing(), Servers{});
}

TEST_F(VoteWatchTest, AServerIsPassedOverOnlyWhileItFollowsWithoutAVoteToSend) {
  decide(20, {0, 1, 2});
  decide(1, {1, 2, 3});
  EXPECT_FALSE(filled().is_passed_over());
  send_vote({{0, 1}});
  decide(1, {1, 2, 3});
  EXPECT_TRUE(filled().is_passed_over());
  status_.set_local_changing(true);
  EXPECT_FALSE(filled().is_passed_over());
  status_.set_local_changing(false);
  idle(60s);
  EXPECT_FALSE(filled().is_passed_over());
  status_.set_standstill_us(5'000'000);
  EXPECT_TRUE(filled().is_passed_over());
}

}  // namespace
}  // namespace steward::runtime
