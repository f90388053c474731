#include "net/connection_room.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>

#include "net/test_cluster.h"

namespace steward::net {
namespace {

std::size_t total_of(const ConnectionRoom& room) {
  return room.clients + room.operators + room.handshakes;
}

TEST(ConnectionRoom, HoldsAThousandGatewaysOfEverySite) {
  for (const std::size_t sites : {1U, 3U, 32U}) {
    const ConnectionRoom room = room_within(full_room(sites), {65'535, 200}, 0);
    EXPECT_GT(room.clients, 1000 * (sites + 1));
    EXPECT_EQ(room.operators, kOperatorConnections);
    EXPECT_FALSE(room.is_cut_by_files);
  }
}

TEST(ConnectionRoom, LeavesSpareFilesUnderEveryLimit) {
  for (std::size_t limit = 100; limit < 2500; ++limit) {
    const ConnectionRoom room = room_within(full_room(1), {limit, 30}, 0);
    EXPECT_LE(30 + total_of(room) + std::min(kSpareFiles, limit / 2), limit);
    EXPECT_TRUE(room.is_cut_by_files);
  }
}

TEST(ConnectionRoom, ShrinksWhenStorageGrowsButNotWhenItIsUsed) {
  const ConnectionRoom before = room_within(full_room(1), {2048, 30}, 0);
  EXPECT_EQ(room_within(full_room(1), {2048, 1030}, 1000).clients, before.clients);
  EXPECT_EQ(total_of(room_within(full_room(1), {2048, 1030}, 0)), total_of(before) - 1000);
}

TEST(ConnectionRoom, AnOperatorCanConnectWhenNoFilesAreSpare) {
  const ConnectionRoom room = room_within(full_room(1), {64, 64}, 0);
  EXPECT_GT(room.operators, 0U);
  EXPECT_GT(room.handshakes, 0U);
}

TEST(ConnectionRoom, CountsTheFilesOfThisProcess) {
  const OpenFiles before = count_open_files();
  const RawSocket socket;
  EXPECT_EQ(count_open_files().open, before.open + 1);
  EXPECT_GT(before.limit, before.open);
}

}  // namespace
}  // namespace steward::net
