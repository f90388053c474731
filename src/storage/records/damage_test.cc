#include "storage/records/damage.h"

#include <gtest/gtest.h>

#include "storage/records/testing/holder.h"

namespace steward::records {
namespace {

constexpr std::uint64_t kRecords = 2000;

Bytes value_of(std::uint64_t i) {
  return std::to_string(i) + Bytes(i % 50 == 0 ? 20'000 : 200, '.');
}

struct Server : Holder {
  Server() : Holder(0) {
    for (std::uint64_t i = 0; i < kRecords; ++i) tree.put(spread(i), value_of(i));
    checkpoint();
  }

  // Flips a bit of the node at this depth on the way to a record, or of its last one.
  void rot(std::uint64_t record, unsigned depth, std::uint64_t where) {
    rot_below(stored->root.link, record, depth, where);
  }
  void rot_below(Link link, std::uint64_t record, unsigned depth, std::uint64_t where) {
    const Range bottom{spread(record).position, kMaxDepth};
    for (unsigned at = 0; at < depth; ++at) {
      const auto node = forest->try_read(link, bottom.above(at), Forest::Use::kOnce);
      if (!node || node->links.empty()) break;
      link = node->links[node->is_branch() ? bottom.above(at).child_of(bottom.first) : 0];
    }
    storage::MemoryTape::flip_bit(link.address + where % link.size, where % 8, store.pairs,
                                  nullptr);
    EXPECT_TRUE(restart().ok());
  }

  std::uint64_t scrub() {
    Scrub pass;
    while (!pass.step(*forest, stored->root, 20'000)) {
    }
    return pass.holes();
  }

  // Takes what `donor` can give of the holes, and returns how many bytes that was.
  std::size_t repair_from(const std::vector<Server*>& donors) {
    RangeFetch ranges(forest, RangeFetch::Purpose::kRepair);
    ranges.want(0, stored->root.summary(), stored);
    std::size_t bytes = 0;
    for (std::size_t turn = 0; !ranges.complete() && turn < 1000; ++turn) {
      const auto asked = ranges.draw(64);
      const auto tree_of = [&](auto) { return donors[turn % donors.size()]->stored; };
      bytes += ranges.take(give_ranges(ranges.request(asked), tree_of, 8 << 10), asked).value_or(0);
      ranges.give_back(asked);
    }
    if (ranges.complete()) ranges.pin(0);
    save();
    review_suspects(*forest, {stored});
    return bytes;
  }

  void expect_all_values() {
    for (std::uint64_t i = 0; i < kRecords; ++i) ASSERT_EQ(tree.get(spread(i)), value_of(i));
  }
};

TEST(Damage, IsNeverTakenForGoodAndIsRememberedByTheNextRun) {
  Server server;
  server.rot(50, kMaxDepth, 100);
  try {
    server.tree.get(spread(50));
    FAIL() << "damage was taken for good";
  } catch (const Unreadable& failure) {
    EXPECT_EQ(failure.error.code, ErrorCode::kCorrupt);
    storage::WriteBatch batch;
    server.forest->note_failure(failure.range, batch);
    ASSERT_TRUE(server.store.write(batch, true).ok());
  }
  ASSERT_TRUE(server.restart().ok());
  EXPECT_EQ(find_holes(*server.forest, server.stored->root.link).size(), 1U);
}

TEST(Damage, OfAChunkIsHealedByWritingTheSameValue) {
  Server server;
  server.rot(50, kMaxDepth, 100);
  ASSERT_EQ(server.scrub(), 1U);
  server.tree.put(spread(50), value_of(50));
  server.checkpoint();
  ASSERT_TRUE(server.restart().ok());
  server.expect_all_values();
}

TEST(Damage, OfAnyNodeIsFoundAndRepairedDurably) {
  Server donor;
  Server server;
  for (std::uint64_t round = 0; round < 120; ++round) {
    server.rot(round * 25 % kRecords, static_cast<unsigned>(round % 9), mix(round));
    ASSERT_GT(server.scrub(), 0U) << round;
    server.repair_from({&donor});
    ASSERT_TRUE(server.forest->suspects().empty()) << round;
    ASSERT_TRUE(server.forest->drafts().empty());
    ASSERT_TRUE(server.restart().ok());
    ASSERT_EQ(server.scrub(), 0U) << round;
  }
  server.expect_all_values();
}

TEST(Damage, OfACachedBranchIsRepairedOnTheDisk) {
  Holder donor;
  donor.fill(kRecords);
  for (std::uint64_t from_end = 1; from_end <= 30; ++from_end) {
    Holder holder(1 << 20);
    holder.fill(kRecords);
    const Link root = holder.stored->root.link;
    holder.forest->read(root, {}, Forest::Use::kAgain);
    storage::MemoryTape::flip_bit(root.address + root.size - from_end, 0, holder.store.pairs,
                                  holder.tape.get());
    Scrub before;
    while (!before.step(*holder.forest, holder.stored->root, 20'000)) {
    }
    review_suspects(*holder.forest, {holder.stored});
    holder.fetch(donor.stored);
    ASSERT_TRUE(holder.restart().ok());
    Scrub after;
    ASSERT_TRUE(after.step(*holder.forest, holder.stored->root, 1 << 30));
    ASSERT_EQ(after.holes(), 0U) << from_end;
  }
}

TEST(Damage, BelowADamagedCachedBranchStaysSuspect) {
  Holder donor;
  donor.fill(kRecords);
  Holder holder(1 << 20);
  holder.fill(kRecords);
  ASSERT_TRUE(holder.restart().ok());
  holder.save();
  const Link root = holder.stored->root.link;
  holder.forest->read(root, {}, Forest::Use::kAgain);
  // One sector holds the root and the end of the child that was written before it.
  for (std::uint64_t from_end = 1; from_end <= 512; ++from_end) {
    storage::MemoryTape::flip_bit(root.address + root.size - from_end, 1, holder.store.pairs,
                                  holder.tape.get());
  }
  Scrub before;
  ASSERT_TRUE(before.step(*holder.forest, holder.stored->root, 1 << 30));
  ASSERT_GE(before.holes(), 2U);
  for (int attempt = 0; attempt < 3 && !holder.forest->suspects().empty(); ++attempt) {
    review_suspects(*holder.forest, {holder.stored});
    holder.fetch(donor.stored);
  }
  ASSERT_TRUE(holder.restart().ok());
  Scrub after;
  ASSERT_TRUE(after.step(*holder.forest, holder.stored->root, 1 << 30));
  EXPECT_EQ(after.holes(), 0U);
}

TEST(Damage, OfOneLeafCostsThatLeafAndIsMendedInATreeThatHasChanged) {
  Server donor;
  Server server;
  server.rot(7, kMaxDepth, 30);
  server.tree.put(spread(kRecords), "new");
  ASSERT_EQ(server.scrub(), 1U);
  EXPECT_LE(server.repair_from({&donor}), 2 * kMaxLeafWeight);
  server.expect_all_values();
  EXPECT_EQ(server.tree.get(spread(kRecords)), "new");
}

TEST(Damage, OfSeveralServersIsRepairedAmongThem) {
  Server one;
  Server two;
  Server three;
  one.rot(7, 1, 30);
  two.rot(7, kMaxDepth, 30);
  three.rot(7, 3, 30);
  three.rot(100, kMaxDepth, 30);
  for (Server* server : {&one, &two, &three}) ASSERT_GT(server->scrub(), 0U);
  one.repair_from({&two, &three});
  EXPECT_FALSE(one.forest->suspects().empty()) << "nobody has record 7";
  Server four;
  four.rot(100, kMaxDepth, 30);
  one.repair_from({&two, &three, &four});
  three.repair_from({&one, &four});
  one.expect_all_values();
  three.expect_all_values();
}

TEST(Damage, CountsAsWorkOfTheAnswerThatItIsMissingFrom) {
  Server donor;
  donor.rot(50, kMaxDepth, 100);
  ASSERT_EQ(donor.scrub(), 1U);
  Bytes request;
  for (int i = 0; i < 100; ++i) {
    append_place(request, {0, *donor.forest->suspects().begin()});
    append_u8(request, 0);
  }
  int looked_up = 0;
  const auto tree_of = [&](std::uint8_t /*number*/) { return ++looked_up, donor.stored; };
  EXPECT_EQ(give_ranges(request, tree_of, 64 << 10), "");
  EXPECT_LE(looked_up, 8);
}

TEST(Damage, DoesNotStopCompactionOrTheFetchOfANewerSnapshot) {
  Server donor;
  Server server;
  server.rot(7, 2, 30);
  server.rot(50, kMaxDepth, 30);
  server.forest->begin_full_pass();
  while (!server.forest->continue_full_pass(100'000)) {
  }
  EXPECT_FALSE(server.forest->suspects().empty());
  donor.tree.put(spread(7), "new");
  server.fetch(donor.checkpoint());
  EXPECT_EQ(server.scrub(), 0U);
  EXPECT_EQ(server.tree.get(spread(7)), "new");
}

// The installed tree is whole in that range, so a review of it ends the suspicion.
TEST(Damage, OfADraftIsRepairedByTheNextFetchAfterAStepHasFailedThere) {
  Server donor;
  donor.tree.put(spread(7), "new");
  const Pin target = donor.checkpoint();
  Server server;
  {
    RangeFetch ranges(server.forest);
    server.fetch_draft(ranges, target);
  }
  storage::WriteBatch batch;
  server.forest->note_failure(Range{spread(7).position, kMaxDepth}.above(2), batch);
  ASSERT_TRUE(server.store.write(batch, true).ok());
  server.rot_below(server.forest->drafts().at(0).link, 7, 2, 30);
  review_suspects(*server.forest, {server.stored});
  ASSERT_TRUE(server.forest->suspects().empty());
  server.fetch(target);
  EXPECT_EQ(server.scrub(), 0U);
}

}  // namespace
}  // namespace steward::records
