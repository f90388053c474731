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

// Servers 0 and 1 have it on record how far server 3 was to go. One of them forgets that, and is
// back among the others before server 3 forgets it, too: server 0 must not say that there was
// nothing.
TEST_F(ByReach, WhoForgotIsNoWitnessOfWhatItNeverHeardAgain) {
  site_.start_all();
  site_.cut = {{3, 2}};
  site_.extend(3, 2, 100);
  site_.run();
  ASSERT_TRUE(site_.at(3).granted({2, 100}));
  site_.cut = {{3, 0}, {3, 2}};
  site_.wipe(0);
  site_.start(0);
  site_.run();
  site_.tick(0);
  site_.stand(0, 3, 300);
  ASSERT_EQ(site_.state(0), State::kVoting);
  // Two find out for it that it forgot; then it hears only those that do not know how far it went.
  site_.cut = {};
  site_.wipe(3);
  site_.stand(3, 0, 0);
  site_.start(3);
  while (site_.state(3) != State::kLearning) ASSERT_TRUE(site_.step());
  site_.cut = {{3, 1}};
  site_.run();
  site_.tick(3);
  EXPECT_EQ(site_.state(3), State::kLearning);
  site_.cut = {};
  site_.tick(3);
  EXPECT_EQ(site_.state(3), State::kLearning);
  site_.stand(3, 2, 100);
  EXPECT_EQ(site_.state(3), State::kVoting);
}

// The same where it runs on an old copy of its disk, which knows of less.
TEST_F(ByReach, WhoIsRestoredIsNoWitnessOfWhatCameAfter) {
  site_.start_all();
  const Readmission::Stored before = site_.disk(0);
  site_.cut = {{3, 2}};
  site_.extend(3, 2, 100);
  site_.run();
  for (int times = 0; times < 5; ++times) site_.vote(0, {1, 2});
  site_.cut = {{3, 0}, {3, 2}};
  site_.put_disk(0, before);
  site_.start(0);
  site_.run();
  site_.tick(0);
  ASSERT_EQ(site_.lost(0), 1U);
  site_.stand(0, 3, 300);
  ASSERT_EQ(site_.state(0), State::kVoting);
  site_.cut = {};
  site_.wipe(3);
  site_.start(3);
  while (site_.state(3) != State::kLearning) ASSERT_TRUE(site_.step());
  site_.cut = {{3, 1}};
  site_.run();
  site_.tick(3);
  EXPECT_EQ(site_.state(3), State::kLearning);
}

// It is one again when it has heard the other vote.
TEST_F(ByReach, WhoForgotIsAWitnessOfThoseThatVoteAgain) {
  site_.start_all();
  site_.extend(3, 2, 100);
  site_.run();
  site_.wipe(0);
  site_.start(0);
  site_.run();
  site_.tick(0);
  site_.stand(0, 3, 300);
  ASSERT_EQ(site_.state(0), State::kVoting);
  site_.vote(3, {0});
  site_.cut = {{3, 1}};
  site_.wipe(3);
  site_.stand(3, 2, 100);
  site_.start(3);
  site_.run();
  site_.tick(3);
  EXPECT_EQ(site_.state(3), State::kVoting);
}

}  // namespace
}  // namespace steward::ordering
