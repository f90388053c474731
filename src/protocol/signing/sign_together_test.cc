#include "protocol/signing/sign_together.h"

#include <gtest/gtest.h>

namespace steward::site {
namespace {

using Group = SignTogether::Group;

StatementId at(BatchNumber number) { return {number, crypto::sha256(std::to_string(number))}; }

TEST(SignTogether, ALoneOneWaitsForNobody) {
  for (const bool names : {false, true}) {
    SignTogether signing;
    signing.decide(at(1));
    EXPECT_EQ(signing.begin(names), Group{at(1)});
    EXPECT_EQ(signing.begin(names), std::nullopt);
  }
}

TEST(SignTogether, WhatIsDecidedMeanwhileIsTheNextGroup) {
  SignTogether representative;
  SignTogether other;
  for (SignTogether* each : {&representative, &other}) {
    each->decide(at(1));
    (void)each->begin(each == &representative);
    each->decide(at(2));
    each->decide(at(3));
    EXPECT_EQ(each->begin(each == &representative), std::nullopt) << "the site is busy";
    each->said(at(1));
  }
  const auto group = representative.begin(true);
  ASSERT_EQ(group, (Group{at(2), at(3)}));
  EXPECT_EQ(other.begin(false), std::nullopt) << "that is for the representative to say";
  other.name(0, *group);
  EXPECT_EQ(other.named(), std::vector<Group>{*group});
  EXPECT_TRUE(other.named().empty());
}

TEST(SignTogether, NothingIsSignedThatIsNotDecidedHere) {
  SignTogether signing;
  signing.decide(at(1));
  signing.name(0, {at(1), at(2)});
  EXPECT_TRUE(signing.named().empty());
  signing.decide(at(2));
  EXPECT_EQ(signing.named().size(), 1U);
}

// Else a liar could have a server do nothing but sign.
TEST(SignTogether, EachServerMayNameAStatementInOneGroup) {
  SignTogether signing;
  for (BatchNumber number = 1; number <= 8; ++number) signing.decide(at(number));
  for (BatchNumber number = 2; number <= 8; ++number) signing.name(3, {at(1), at(number)});
  EXPECT_EQ(signing.named().size(), 1U);
  signing.name(2, {at(1), at(2)});
  EXPECT_EQ(signing.named().size(), 1U);
  signing.name(3, {at(1)});
  EXPECT_EQ(signing.named().size(), 1U) << "by itself is always right";
}

TEST(SignTogether, WhatIsAskedForAgainIsSignedByItselfWithAllThatIsAsLate) {
  SignTogether signing;
  for (BatchNumber number = 1; number <= 4; ++number) signing.decide(at(number));
  (void)signing.begin(true);
  signing.said(at(2));
  signing.forget(1, 0);
  EXPECT_EQ(signing.late(at(3)), (std::vector<StatementId>{at(3), at(4)}));
}

TEST(SignTogether, WhatAFormerRepresentativeLeftUndoneHoldsUpNothing) {
  SignTogether signing;
  signing.decide(at(1));
  (void)signing.begin(true);
  signing.decide(at(2));
  EXPECT_EQ(signing.begin(true), std::nullopt);
  signing.change_views();
  signing.decide({2, crypto::sha256("in the new views")});
  EXPECT_TRUE(signing.begin(true).has_value());
}

TEST(SignTogether, GroupsAreNoLargerThanAPathAllows) {
  SignTogether signing;
  for (BatchNumber number = 1; number <= 100; ++number) signing.decide(at(number));
  EXPECT_EQ(signing.begin(true)->size(), SignTogether::kMost);
}

}  // namespace
}  // namespace steward::site
