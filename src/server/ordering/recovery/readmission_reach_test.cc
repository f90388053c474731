// Readmission where a server says beforehand how far it is going to promise.
#include <gtest/gtest.h>

#include "server/ordering/testing/introduced_site.h"

namespace steward::ordering {
namespace {

using State = Readmission::State;

class ByReach : public ::testing::Test {
 protected:
  Site site_{4, 1, true, true};
};

TEST_F(ByReach, NothingIsPromisedBeforeAQuorumKnows) {
  site_.start_all();
  site_.cut = {{3, 0}, {3, 1}};
  site_.extend(3, 2, 100);
  site_.run();
  EXPECT_FALSE(site_.at(3).granted({2, 100}));
  site_.cut = {{3, 0}};
  site_.tick(3);
  EXPECT_TRUE(site_.at(3).granted({2, 100}));
  EXPECT_TRUE(site_.at(3).granted({1, 50}));
  EXPECT_FALSE(site_.at(3).granted({2, 101}));
  EXPECT_FALSE(site_.at(3).granted({3, 100}));
}

TEST_F(ByReach, AnIntactServerIsGrantedAgainWhatItHadAfterARestart) {
  site_.start_all();
  site_.extend(3, 2, 100);
  site_.run();
  site_.stop(3);
  site_.start(3);
  EXPECT_FALSE(site_.at(3).granted({2, 100}));
  site_.run();
  EXPECT_EQ(site_.state(3), State::kVoting);
  EXPECT_TRUE(site_.at(3).granted({2, 100}));
}

TEST_F(ByReach, WhoForgotVotesBeyondAllThatItMayHavePromised) {
  site_.start_all();
  site_.extend(3, 2, 100);
  site_.run();
  site_.wipe(3);
  site_.stand(3, 0, 0);
  site_.start(3);
  site_.run();
  site_.tick(3);
  ASSERT_EQ(site_.state(3), State::kLearning);
  site_.stand(3, 2, 99);
  EXPECT_EQ(site_.state(3), State::kLearning) << "it may have voted for sequence 100";
  site_.stand(3, 1, 100);
  EXPECT_EQ(site_.state(3), State::kLearning) << "it may have reported in view 2";
  site_.stand(3, 2, 100);
  EXPECT_EQ(site_.state(3), State::kVoting);
  EXPECT_FALSE(site_.at(3).granted({2, 101}));
}

// Records outlive the lives that they are of.
TEST_F(ByReach, WhoForgetsTwiceIsHeldToTheFirst) {
  site_.start_all();
  site_.extend(3, 2, 100);
  site_.run();
  for (int times = 0; times < 2; ++times) {
    site_.wipe(3);
    site_.stand(3, 0, 0);
    site_.start(3);
    site_.run();
    site_.tick(3);
  }
  site_.stand(3, 2, 99);
  EXPECT_EQ(site_.state(3), State::kLearning);
  site_.stand(3, 2, 100);
  EXPECT_EQ(site_.state(3), State::kVoting);
}

// Of seven servers, 0 to 3 have it on record how far server 6 was to go. Server 0 forgets that, and
// recovers without hearing from server 6.
class ForgottenReach : public ::testing::Test {
 protected:
  ForgottenReach() {
    site_.start_all();
    copy_ = site_.disk(0);
    site_.cut = {{6, 4}, {6, 5}};
    site_.extend(6, 2, 100);
    site_.run();
    EXPECT_TRUE(site_.at(6).granted({2, 100}));
    for (int times = 0; times < 5; ++times) site_.vote(0, {1, 2, 3, 4});
  }

  void recover_server_0(const Disk& disk) {
    site_.cut = {{6, 0}};
    site_.put_disk(0, disk);
    site_.start(0);
    site_.run();
    site_.tick(0);
    site_.stand(0, 3, 300);
    EXPECT_EQ(site_.lost(0), 1U);
    EXPECT_EQ(site_.state(0), State::kVoting);
  }
  // Server 1 is slow, so a quorum of witnesses has to include server 0.
  State state_after_server_6_forgets() {
    site_.cut = {{6, 1}};
    site_.wipe(6);
    site_.stand(6, 2, 100);
    site_.start(6);
    site_.run();
    site_.tick(6);
    return site_.state(6);
  }

  Site site_{7, 2, true, true};
  Disk copy_;
};

TEST_F(ForgottenReach, WhoForgotIsNoWitnessOfWhatItNeverHeardAgain) {
  recover_server_0({});
  EXPECT_EQ(state_after_server_6_forgets(), State::kLearning);
  site_.cut = {};
  site_.tick(6);
  EXPECT_EQ(site_.state(6), State::kVoting);
}

TEST_F(ForgottenReach, WhoIsRestoredIsNoWitnessOfWhatCameAfter) {
  recover_server_0(copy_);
  EXPECT_EQ(state_after_server_6_forgets(), State::kLearning);
}

TEST_F(ForgottenReach, WhoForgotIsAWitnessOfThoseThatVoteAgain) {
  recover_server_0({});
  site_.vote(6, {0});
  EXPECT_EQ(state_after_server_6_forgets(), State::kVoting);
}

}  // namespace
}  // namespace steward::ordering
