#include "protocol/site/site_memory.h"

#include <gtest/gtest.h>

namespace steward::site {
namespace {

// Site 0 of four, of which one may lie; checkpoints are 8 apart.
class SiteMemoryTest : public ::testing::Test {
 protected:
  SiteMemoryTest() { memory_.start(100); }

  wire::LinkMemory said_to(SiteId site) const {
    wire::LinkMemory out;
    memory_.describe(site, out);
    return out;
  }
  bool greeted_by(SiteId site, bool learns = false) {
    wire::LinkMemory in;
    in.set_answers(kNonce);
    in.set_learns(learns);
    return memory_.open(site, in);
  }
  void stands(SiteId site, Sequence stable, View view = 0, std::uint64_t since = 0) {
    wire::SiteLife in;
    wire::SiteStanding& answer = *in.mutable_answer();
    answer.set_nonce(kNonce);
    answer.set_votes(true);
    answer.set_stable(stable);
    answer.set_view(view);
    answer.set_since(since);
    (void)memory_.hear(site, in, here_);
  }
  wire::SiteLife word_to(SiteId site) {
    return memory_.take_word(site, here_).value_or(wire::SiteLife());
  }
  // The `since` that it tells once it is there.
  std::uint64_t reach(Sequence stable) {
    here_.stable = here_.committed = stable;
    EXPECT_FALSE(memory_.advance(here_));
    return word_to(1).since();
  }

  static constexpr std::uint64_t kNonce = 101;
  SiteMemory memory_{0, {4, 1, true}, 8};
  agreement::Progress here_;
};

TEST_F(SiteMemoryTest, AnswersToAnEarlierStartOpenNothingEvenIfThatIsOrderedAgain) {
  EXPECT_TRUE(greeted_by(1));
  memory_.start(100);
  EXPECT_FALSE(greeted_by(1));
  EXPECT_TRUE(memory_.closed(1));
}

TEST_F(SiteMemoryTest, WhoHasForgottenConfirmsNobody) {
  greeted_by(1);
  greeted_by(2, true);
  EXPECT_TRUE(memory_.answered());
  EXPECT_FALSE(memory_.recognised());
  greeted_by(3);
  EXPECT_TRUE(memory_.recognised());
}

TEST_F(SiteMemoryTest, OneThatKnowsBetterMayLieButLetsNobodyVote) {
  greeted_by(1);
  greeted_by(2);
  EXPECT_FALSE(memory_.knows_better(1));
  EXPECT_FALSE(memory_.knows_better(1));
  EXPECT_FALSE(memory_.answered());
  memory_.start(7);
  EXPECT_TRUE(memory_.knows_better(2));
}

TEST_F(SiteMemoryTest, AcknowledgementsLeapForTheSiteThatHasHeardMore) {
  const std::uint64_t before = said_to(2).lead();
  wire::LinkMemory in;
  in.set_heard(5);
  EXPECT_FALSE(memory_.hear_question(1, in, 6));
  in.set_heard(1ULL << 50);
  EXPECT_TRUE(memory_.hear_question(1, in, 6));
  EXPECT_GT(said_to(1).lead(), in.heard());
  EXPECT_EQ(said_to(2).lead(), before);
}

TEST_F(SiteMemoryTest, ALiarNeitherLowersTheBoundNorMakesItWait) {
  for (const Sequence lie : {Sequence{0}, Sequence{19}, ~Sequence{0}}) {
    memory_.forget();
    stands(1, lie);
    stands(2, 16);
    stands(3, lie == 19 ? 24 : 16);
    EXPECT_EQ(reach(40), 0U) << lie;
    EXPECT_EQ(reach(48), 48U) << lie;
  }
}

TEST_F(SiteMemoryTest, VotesInTheViewsOfWitnessesThatHaveItsBirthOnRecord) {
  memory_.forget();
  stands(1, 0);
  stands(2, 0);
  ASSERT_EQ(reach(32), 32U);
  stands(1, 32, 0, 32);
  stands(2, 32, 0, 0);
  EXPECT_FALSE(memory_.advance(here_));
  stands(2, 32, 3, 32);
  EXPECT_FALSE(memory_.advance(here_));
  here_.installed = 3;
  const auto birth = memory_.advance(here_);
  ASSERT_TRUE(birth);
  EXPECT_EQ(birth->since, 32U);
  EXPECT_EQ(birth->view, 3U);
}

TEST_F(SiteMemoryTest, NoBirthIsTakenUpBetweenViews) {
  wire::SiteLife in;
  in.set_since(32);
  here_.changing = true;
  EXPECT_FALSE(memory_.hear(1, in, here_));
  here_.changing = false;
  EXPECT_TRUE(memory_.hear(1, in, here_));
}

TEST_F(SiteMemoryTest, WhatOneAwaitsIsBoundedAndToldToAll) {
  wire::SiteLife in;
  in.set_awaited(~Sequence{0});
  (void)memory_.hear(1, in, here_);
  EXPECT_EQ(word_to(2).awaited(), 32U);
  EXPECT_FALSE(memory_.awaits(32));
}

TEST_F(SiteMemoryTest, AnAnswerThatALinkMayHaveLostIsGivenAgain) {
  wire::LinkMemory in;
  in.set_asks(9);
  EXPECT_TRUE(memory_.hear_question(1, in, 1));
  memory_.link_lost(1);
  const wire::SiteStanding answer = word_to(1).answer();
  EXPECT_EQ(answer.nonce(), 9U);
  EXPECT_FALSE(answer.votes()) << "it asks itself";
}

}  // namespace
}  // namespace steward::site
