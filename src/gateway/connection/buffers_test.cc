#include "gateway/connection/buffers.h"

#include <gtest/gtest.h>

namespace steward::gateway {
namespace {

using Ids = std::vector<Buffers::Id>;

TEST(Buffers, ACrowdFinishesCommandsThatDoNotFitTogether) {
  Buffers buffers;
  std::map<Buffers::Id, std::size_t> read;
  for (Buffers::Id id = 0; id < 600; ++id) read[id] = 0;
  while (!read.empty()) {
    std::size_t progress = 0;
    for (auto& [id, bytes] : read) {
      const std::size_t more = 8 * buffers.may_read(id, false);
      progress += more;
      buffers.note(id, {bytes += more});
      if (bytes >= 1 << 20) buffers.forget(id);
    }
    ASSERT_GT(progress, 0U);
    ASSERT_FALSE(buffers.one_too_many());
    ASSERT_GT(buffers.may_read(1000, false), 0U) << "short commands have room of their own";
    std::erase_if(read, [](const auto& one) { return one.second >= 1 << 20; });
  }
  EXPECT_EQ(buffers.shared_bytes(), 0U);
}

TEST(Buffers, WhoStallsGoesSoonOnlyIfOthersWait) {
  Buffers buffers;
  buffers.note(0, {100, 0, true, 0s});
  buffers.note(1, {2 << 20, 0, true, 0s});
  buffers.note(2, {0, 1 << 20, false, 0s});
  for (Buffers::Id id = 3; id <= 66; ++id) buffers.note(id, {2 << 20});
  EXPECT_EQ(buffers.overdue(59s), Ids{});
  EXPECT_EQ(buffers.overdue(60s), Ids{1});
  ASSERT_EQ(buffers.may_read(66, false), 0U);
  buffers.wait(66);
  EXPECT_FALSE(buffers.next_to_read());
  EXPECT_EQ(buffers.overdue(1s), Ids{});
  EXPECT_EQ(buffers.overdue(2s), (Ids{1, 2}));
  buffers.forget(1);
  EXPECT_EQ(buffers.next_to_read(), 66U);
  EXPECT_FALSE(buffers.next_to_read());
}

TEST(Buffers, UnreadRepliesCostWhoHasNotReadForLongest) {
  Buffers buffers;
  buffers.note(0, {0, 8 << 20});
  for (Buffers::Id id = 1; !buffers.one_too_many(); ++id) {
    buffers.note(id, {0, 1 << 20, false, id == 7 ? 1s : 2s});
  }
  EXPECT_GT(buffers.may_read(0, false), 0U);
  EXPECT_EQ(buffers.one_too_many(), 7U);
  buffers.forget(7);
  EXPECT_FALSE(buffers.one_too_many());
}

TEST(Buffers, ADeadlockCostsTheLongestStalledPipelineAndEachCrampedStranger) {
  Buffers buffers;
  const auto note = [&buffers](Buffers::Id id, std::size_t bytes, Duration stalled,
                               bool is_cramped) {
    buffers.note(id, {.replies = bytes,
                      .stalled = stalled,
                      .stranger = id == 9,
                      .read_ahead = bytes,
                      .is_cramped = is_cramped});
  };
  note(1, 100 << 20, 5s, false);
  note(2, 60 << 20, 0s, false);
  EXPECT_EQ(buffers.deadlocked(100s), Ids{}) << "nobody lacks room";
  note(3, 50 << 20, 0s, true);
  note(9, 20 << 10, 0s, true);
  EXPECT_EQ(buffers.deadlocked(9s), Ids{});
  EXPECT_EQ(buffers.deadlocked(10s), (Ids{9, 2}));
  EXPECT_EQ(buffers.deadlocked(15s), (Ids{9, 1}));
  for (Buffers::Id id = 4; id < 9; ++id) note(id, id << 20, 0s, true);
  EXPECT_EQ(buffers.deadlocked(15s), (Ids{9, 1, 2, 3})) << "six lack room";
}

TEST(BuffersInTheWay, WhoKeepsSendingAndNeverFinishesGoes) {
  Buffers buffers;
  const auto send = [&buffers](Duration now) {
    for (Buffers::Id id = 0; id < 66; ++id) buffers.note(id, {2 << 20, 0, false, now});
  };
  send(0s);
  buffers.note(99, {20 << 10});
  buffers.wait(99);
  EXPECT_TRUE(buffers.overdue(0s).empty());
  EXPECT_FALSE(buffers.next_to_read());
  send(10s);
  for (const Buffers::Id id : buffers.overdue(10s)) buffers.forget(id);
  EXPECT_EQ(buffers.next_to_read(), 99U);
}

TEST(BuffersInTheWay, SmallOnesDoNotBlockOneAfterTheOtherForLargeOnesBehindThem) {
  Buffers buffers;
  for (Buffers::Id id = 0; id < 166; ++id) {
    buffers.note(id, {.input = id < 100 ? 17U << 10 : 2U << 20, .busy = id < 8});
    if (id >= 8) buffers.wait(id);
  }
  buffers.note(999, {20 << 10});
  EXPECT_TRUE(buffers.overdue(0s).empty());
  EXPECT_EQ(buffers.may_read(999, false), 0U);
  for (const Buffers::Id id : buffers.overdue(10s)) buffers.forget(id);
  EXPECT_GT(buffers.may_read(999, false), 0U);
}

TEST(BuffersInTheWay, NorDoThoseWhoStallWhenTheirTurnHasCome) {
  Buffers buffers;
  for (Buffers::Id id = 0; id < 466; ++id) {
    buffers.note(id, {id < 400 ? 17U << 10 : 2U << 20});
    buffers.wait(id);
  }
  buffers.note(999, {20 << 10});
  Duration now = 0s;
  while (buffers.may_read(999, false) == 0) {
    while (const auto id = buffers.next_to_read()) buffers.note(*id, {17 << 10, 0, false, now});
    for (const Buffers::Id id : buffers.overdue(now += 2s)) buffers.forget(id);
  }
  EXPECT_EQ(now, 12s);
}

}  // namespace
}  // namespace steward::gateway
