#include "client/holders.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward::client {
namespace {

// Returns who gets a late update if all servers lack it, and answer in the order of their indices.
ServerList receivers(const Trust& trust) {
  Holders holders;
  ServerList given;
  for (ServerIndex server = 0; server < trust.servers(); ++server) {
    if (!holders.should_include(server, trust)) continue;
    holders.add(server, 0);
    given.push_back(server);
  }
  return given;
}

TEST(Holders, AreOneMoreThanTheServersThatMayFail) {
  EXPECT_EQ(receivers(Trust({{4, {2, 3}}})), (ServerList{0, 1}));
  EXPECT_EQ(receivers(Trust({{7, {3, 5}}})), (ServerList{0, 1, 2}));
  EXPECT_EQ(receivers(Trust({{3, {1, 1}}})), (ServerList{0, 1})) << "One may be cut off.";
  EXPECT_EQ(receivers(Trust({{1, {}}})), ServerList{0});
  EXPECT_EQ(receivers(Trust({{3, {2, 2}, 3}})), (ServerList{3, 4})) << "Executors pass nothing on.";
}

TEST(Holders, AreInOneMoreSiteThanMayFail) {
  EXPECT_EQ(receivers(Trust(std::vector<SiteTrust>(4, {4, {2, 3}}), {2, 3})),
            (ServerList{0, 1, 4, 5}));
  EXPECT_EQ(receivers(Trust(std::vector<SiteTrust>(3), {1, 1})), (ServerList{0, 1}));
}

TEST(Holders, ADenialCountsOnlyIfItsInquiryHasFollowedTheCopy) {
  Holders holders;
  holders.add(1, 5);
  EXPECT_FALSE(holders.deny(1, 5));
  EXPECT_FALSE(holders.empty());
  EXPECT_TRUE(holders.deny(1, 0));
  EXPECT_TRUE(holders.empty());
  EXPECT_FALSE(holders.deny(1, 5)) << "One inquiry must not buy two copies.";
  EXPECT_TRUE(holders.deny(1, 6));
}

}  // namespace
}  // namespace steward::client
