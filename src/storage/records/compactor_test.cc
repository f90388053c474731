// The node log stays within its bound whatever is written, however seldom checkpoints come.
#include <gtest/gtest.h>

#include <deque>

#include "storage/records/testing/holder.h"

namespace steward::records {
namespace {

constexpr std::uint64_t kValues = 100;
constexpr std::size_t kValueBytes = 8000;

void fill_large(Holder& holder) {
  for (std::uint64_t i = 0; i < kValues; ++i) {
    holder.tree.put(spread(i), std::to_string(i) + Bytes(kValueBytes, 'v'));
  }
}

// Each of these rewrites the last chunk of its value.
void append_nothing(Holder& holder, std::uint64_t times) {
  for (std::uint64_t i = 0; i < times; ++i) {
    holder.tree.append(spread(i % kValues), "");
    holder.forest->compact();
  }
}

TEST(Compaction, BoundsTheLogWithoutAnyCheckpoint) {
  Holder holder;
  fill_large(holder);
  const Bytes summary = holder.checkpoint()->root.summary();
  for (int round = 0; round < 60; ++round) {
    append_nothing(holder, kValues);
    if (holder.forest->should_save()) holder.save();
    ASSERT_LT(holder.forest->figures().on_tape,
              4 * holder.tree.stored_bytes() + 4 * holder.slack_bytes);
  }
  EXPECT_GT(holder.forest->figures().written, 20 * holder.tree.stored_bytes());
  ASSERT_TRUE(holder.restart().ok());
  EXPECT_EQ(holder.stored->root.summary(), summary);
  EXPECT_EQ(holder.tree.get(spread(7)), "7" + Bytes(kValueBytes, 'v'));
}

TEST(Compaction, PaysForALargeWriteInInstalments) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  Holder holder(kMebibyte, 4 * kMebibyte);
  const auto write = [&holder](std::uint64_t values, char letter) {
    for (std::uint64_t i = 0; i < values; ++i) {
      holder.tree.put(spread(i), std::to_string(i) + Bytes(kValueBytes, letter));
    }
    holder.checkpoint();
  };
  write(600, 'a');
  for (const char letter : {'b', 'c', 'd', 'e', 'f', 'g'}) write(100, letter);
  for (int call = 0; call < 12 && holder.forest->has_written(); ++call) {
    const std::uint64_t before = holder.forest->figures().compacted;
    holder.forest->compact();
    EXPECT_LT(holder.forest->figures().compacted - before, 3 * kMebibyte / 2);
  }
  EXPECT_FALSE(holder.forest->has_written());
  EXPECT_GT(holder.forest->figures().compacted, 2 * kMebibyte);
}

// A pass that moved every node would copy a byte for each that is written.
TEST(Compaction, LeavesYoungNodesAlone) {
  constexpr std::uint64_t kRecords = 10'000;
  Holder holder(1 << 20, 4 << 20);
  holder.fill(kRecords);
  Forest::Figures before;
  for (std::uint64_t i = 1; i <= 4 * kRecords; ++i) {
    holder.tree.put(spread(mix(i) % kRecords), Bytes(200, 'w'));
    holder.forest->compact();
    if (i % 250 == 0) holder.checkpoint();
    if (i == kRecords) before = holder.forest->figures();
    ASSERT_LT(holder.forest->figures().on_tape, 7 * holder.tree.stored_bytes() / 2);
  }
  const Forest::Figures after = holder.forest->figures();
  EXPECT_LT(after.compacted - before.compacted, (after.written - before.written) * 2 / 3);
}

// The tape in memory wipes what is released, and the store keeps the last span.
TEST(Compaction, ReleasesOnlyWhatNeitherTheStoreNorARootNeeds) {
  Holder holder(0);
  fill_large(holder);
  const Pin old = holder.checkpoint();
  holder.tree.put(spread(7), "new");
  append_nothing(holder, 3000);
  EXPECT_EQ(Tree(holder.forest, old->root).get(spread(7)), "7" + Bytes(kValueBytes, 'v'));
  EXPECT_EQ(holder.tree.get(spread(7)), "new");
  EXPECT_TRUE(holder.forest->should_save());
}

TEST(Compaction, KeepsWhatSnapshotsShareShared) {
  Holder holder;
  holder.tree.put(spread(~0ULL), Bytes(1, 'x'));
  for (int chunk = 0; chunk < 100; ++chunk) {
    holder.tree.append(spread(~0ULL), std::to_string(chunk) + Bytes(kChunkBytes, 'x'));
  }
  holder.fill(4000);
  std::deque<Pin> snapshots;
  for (std::uint64_t i = 0; i < 10; ++i) {
    holder.tree.put(spread(i), "changed");
    holder.tree.append(spread(~0ULL), "more");
    snapshots.push_back(holder.checkpoint());
  }
  holder.forest->begin_full_pass();
  while (!holder.forest->continue_full_pass(100'000)) {
  }
  holder.save();
  EXPECT_LT(holder.forest->figures().on_tape, holder.tree.stored_bytes() * 5 / 4);
  for (const Pin& snapshot : snapshots) Holder().fetch(snapshot);
}

// New neighbours push the leaf of a large value down, so that each snapshot has it elsewhere.
TEST(Compaction, KeepsLargeValuesSharedWhoseLeavesStandAtDifferentDepths) {
  Holder holder;
  for (std::uint64_t i = 0; i < 20; ++i) {
    for (std::uint64_t chunk = 0; chunk < 20; ++chunk) {
      holder.tree.append(spread(i), std::to_string(mix(i) + mix(chunk)) + Bytes(kChunkBytes, 'x'));
    }
  }
  std::deque<Pin> snapshots;
  std::uint64_t key = 20;
  for (const std::uint64_t end : {20U, 200U, 2000U}) {
    for (; key < end; ++key) holder.tree.put(spread(key), "small");
    snapshots.push_back(holder.checkpoint());
  }
  holder.forest->begin_full_pass();
  while (!holder.forest->continue_full_pass(100'000)) {
  }
  holder.save();
  EXPECT_LT(holder.forest->figures().on_tape, holder.tree.stored_bytes() * 5 / 4);
  for (const Pin& snapshot : snapshots) Holder().fetch(snapshot);
}

TEST(Compaction, ReplacesNoSoundCopyByADamagedOne) {
  Holder holder(0);
  fill_large(holder);
  const Pin old = holder.checkpoint();
  fill_large(holder);
  const Root copy = holder.tree.write();
  holder.save();
  Link chunk = copy.link;
  for (auto node = holder.forest->read(chunk, {}, Forest::Use::kOnce); !node->links.empty();
       node = holder.forest->read(chunk, {}, Forest::Use::kOnce)) {
    chunk = *std::ranges::find_if(node->links, [](const Link& link) { return !link.empty(); });
  }
  storage::MemoryTape::flip_bit(chunk.address + 100, 1, holder.store.pairs, holder.tape.get());
  holder.forest->begin_full_pass();
  while (!holder.forest->continue_full_pass(20'000)) {
  }
  EXPECT_FALSE(holder.forest->suspects().empty());
  const Tree snapshot(holder.forest, old->root);
  for (std::uint64_t i = 0; i < kValues; ++i) {
    EXPECT_EQ(snapshot.get(spread(i)), std::to_string(i) + Bytes(kValueBytes, 'v'));
  }
}

// No digest covers the end of a branch, which says where its children are.
TEST(Compaction, ReplacesNoSoundLinkByADamagedOne) {
  for (std::uint64_t from_end = 1; from_end <= 20; ++from_end) {
    Holder holder(0);
    holder.fill(2000);
    holder.tree.put(spread(0), "changed");
    const Link root = holder.tree.write().link;
    holder.save();
    storage::MemoryTape::flip_bit(root.address + root.size - from_end, 0, holder.store.pairs,
                                  holder.tape.get());
    holder.forest->begin_full_pass();
    while (!holder.forest->continue_full_pass(100'000)) {
    }
    holder.save();
    ASSERT_TRUE(holder.restart().ok());
    for (std::uint64_t i = 0; i < 2000; i += 10) ASSERT_EQ(holder.tree.length(spread(i)), 200U);
  }
}

TEST(Compaction, AFullPassMovesSnapshotsThoughTreesAreWrittenMeanwhile) {
  Holder holder(16 << 10, 1 << 30);
  for (int round = 0; round < 3; ++round) {
    for (std::uint64_t i = 0; i < 4000; ++i) holder.tree.put(spread(i), Bytes(200, 'v'));
    holder.checkpoint();
  }
  holder.forest->begin_full_pass();
  while (!holder.forest->continue_full_pass(100'000)) {
    holder.tree.put(spread(0), "changed");
    holder.tree.write();
    holder.forest->compact();
  }
  holder.save();
  EXPECT_LT(holder.forest->figures().on_tape, holder.tree.stored_bytes() * 3 / 2);
}

TEST(Compaction, AFullPassReturnsTheSpaceOfDeletedValues) {
  Holder holder;
  fill_large(holder);
  holder.checkpoint();
  for (std::uint64_t i = 1; i < kValues; ++i) holder.tree.erase(spread(i));
  holder.checkpoint();
  holder.forest->begin_full_pass();
  ASSERT_TRUE(holder.forest->continue_full_pass(100'000));
  holder.save();
  EXPECT_LT(holder.forest->figures().on_tape, 2 * kValueBytes);
  EXPECT_EQ(holder.tree.get(spread(0)), "0" + Bytes(kValueBytes, 'v'));
}

}  // namespace
}  // namespace steward::records
