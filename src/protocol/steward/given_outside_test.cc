#include "protocol/steward/given_outside.h"

#include <gtest/gtest.h>

namespace steward::hierarchy {
namespace {

const crypto::Digest kDigest = crypto::sha256("a batch");

TEST(GivenOutside, TheSameOnlyAfterPausesThatGrow) {
  GivenOutside given;
  EXPECT_TRUE(given.take({1, 0}, 7, kDigest));
  EXPECT_TRUE(given.take({2, 0}, 7, kDigest)) << "another server";
  EXPECT_TRUE(given.take({1, 0}, 8, kDigest));
  std::vector<int> pauses;
  for (int waited = 0; pauses.size() < 12;) {
    ++waited;
    given.tick(0);
    if (given.take({1, 0}, 7, kDigest)) pauses.push_back(std::exchange(waited, 0));
    given.on_heard_by({1, 0});
  }
  EXPECT_LE(pauses[0], 10);
  EXPECT_GE(pauses[1], 2 * pauses[0] - 1);
  EXPECT_EQ(pauses.back(), 640);
  for (int i = 0; i < 1300; ++i) given.tick(0);
  EXPECT_TRUE(given.take({1, 0}, 7, kDigest));
  given.on_heard_by({1, 0});
  for (int i = 0; i < 10; ++i) given.tick(0);
  EXPECT_TRUE(given.take({1, 0}, 7, kDigest)) << "it has not asked again for long";
}

TEST(GivenOutside, ThePauseGrowsOnlyForAServerThatHears) {
  GivenOutside given;
  const auto copies_in = [&given](int ticks, bool hears) {
    int copies = 0;
    for (; ticks > 0; --ticks, given.tick(0)) {
      if (given.take_check({1, 0}) && hears) given.on_heard_by({1, 0});
      EXPECT_FALSE(given.take_check({1, 0}));
      copies += given.take({1, 0}, 7, kDigest) ? 1 : 0;
    }
    return copies;
  };
  EXPECT_EQ(copies_in(1000, false), 2);
  EXPECT_EQ(copies_in(1, true), 1);
  EXPECT_EQ(copies_in(1000, true), 4);
}

TEST(GivenOutside, WhatIsForgottenTakesNoRoom) {
  GivenOutside given;
  EXPECT_TRUE(given.take({1, 0}, 7, kDigest));
  EXPECT_FALSE(given.take({1, 0}, 7, kDigest));
  given.tick(7);
  EXPECT_TRUE(given.take({1, 0}, 7, kDigest)) << "nobody asks for it any more";
}

}  // namespace
}  // namespace steward::hierarchy
