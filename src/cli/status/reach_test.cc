#include "cli/status/reach.h"

#include <gtest/gtest.h>

namespace steward::cli {
namespace {

constexpr Quorums kFour{4, 1, true};
constexpr Quorums kFiveThatCrash{5, 2, false};

using Pairs = std::set<std::pair<std::uint32_t, std::uint32_t>>;

// The largest group of `peers`, where all hear each other except these pairs.
Group group(const Quorums& quorums, std::uint32_t peers, const Pairs& deaf) {
  Group members;
  for (std::uint32_t peer = 0; peer < peers; ++peer) members.insert(peer);
  return largest_group(quorums, members, [&deaf](auto one, auto other) {
    return !deaf.contains(std::minmax(one, other));
  });
}

TEST(LargestGroup, IsAllWhereAllHearEachOther) {
  EXPECT_EQ(group(kFour, 4, {}), (Group{0, 1, 2, 3}));
  EXPECT_EQ(group(kFour, 3, {}), (Group{0, 1, 2}));
  EXPECT_EQ(group(kFour, 2, {}), Group{});
  EXPECT_EQ(group({1, 0, false}, 1, {}), Group{0});
}

TEST(LargestGroup, WhoSaysThatItHearsNobodyTakesOutItself) {
  EXPECT_EQ(group(kFour, 4, {{0, 2}, {1, 2}, {2, 3}}), (Group{0, 1, 3}));
  EXPECT_EQ(group(kFour, 4, {{0, 1}}).size(), 3U);
}

TEST(LargestGroup, TwoHalvesAreNone) {
  EXPECT_EQ(group(kFour, 4, {{0, 2}, {0, 3}, {1, 2}, {1, 3}}), Group{});
  // Everybody hears three, but no three hear each other.
  EXPECT_EQ(group(kFour, 4, {{0, 1}, {2, 3}}), Group{});
}

TEST(LargestGroup, WherePeersOnlyCrashOneThatCouldLeadIsEnough) {
  EXPECT_EQ(group(kFiveThatCrash, 5, {{1, 2}, {1, 3}, {2, 3}, {1, 4}, {2, 4}, {3, 4}}),
            (Group{0, 1, 2, 3, 4}));
  EXPECT_EQ(group(kFiveThatCrash, 5, {{0, 2}, {0, 3}, {0, 4}, {1, 2}, {1, 3}, {1, 4}}),
            (Group{2, 3, 4}));
  EXPECT_EQ(group(kFiveThatCrash, 4, {{0, 2}, {0, 3}, {1, 2}, {1, 3}}), Group{});
}

TEST(LargestGroup, IsFoundAmongAsManyAsThereMayBe) {
  constexpr Quorums kMost{64, 21, true};
  Pairs halves;
  for (std::uint32_t one = 0; one < 32; ++one) {
    for (std::uint32_t other = 32; other < 64; ++other) halves.insert({one, other});
  }
  EXPECT_EQ(group(kMost, 64, halves), Group{});
  Pairs ring;  // each lacks two
  for (std::uint32_t one = 0; one < 63; ++one) ring.insert({one, one + 1});
  EXPECT_EQ(group(kMost, 64, ring), Group{});
  Pairs liars;
  for (std::uint32_t liar = 0; liar < 21; ++liar) {
    for (std::uint32_t other = liar + 1; other < 64; ++other) liars.insert({liar, other});
  }
  EXPECT_EQ(group(kMost, 64, liars).size(), 43U);
}

TEST(Words, AreAsShortAsTheyMayBe) {
  EXPECT_EQ(words(999ms), "less than a second");
  EXPECT_EQ(words(1'900ms), "1 second");
  EXPECT_EQ(words(119s), "119 seconds");
  EXPECT_EQ(words(120s), "2 minutes");
  EXPECT_EQ(words(7200s), "2 hours");
  EXPECT_EQ(words(Duration(1LL << 60)), "13343998 days");
}

}  // namespace
}  // namespace steward::cli
