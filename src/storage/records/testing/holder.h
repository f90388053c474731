// For tests: one tree in a store, with the steps that a server takes on it.
#pragma once

#include <gtest/gtest.h>

#include "common/split_mix.h"
#include "storage/records/range_fetch.h"
#include "storage/testing/memory_store.h"

namespace steward::records {

inline RecordKey spread(std::uint64_t number) { return {mix(number), "key"}; }

struct Holder {
  explicit Holder(std::size_t cache = 16 << 10, std::uint64_t slack = 256 << 10)
      : cache_bytes(cache), slack_bytes(slack) {
    EXPECT_TRUE(restart().ok());
  }

  Status restart() {
    const Bytes summary = stored ? std::exchange(stored, nullptr)->root.summary() : "";
    forest = std::make_shared<Forest>(cache_bytes, slack_bytes);
    if (Status opened = forest->open(store); !opened) return opened;
    stored = forest->find(summary);
    tree = Tree(forest, stored ? stored->root : Root());
    return {};
  }
  void save() {
    storage::WriteBatch batch;
    forest->save(batch);
    tape = std::static_pointer_cast<storage::MemoryTape>(batch.tape);
    EXPECT_TRUE(store.write(batch, true).ok());
  }
  Pin checkpoint() {
    stored = forest->pin(tree.write());
    forest->forget_loaded();
    save();
    return stored;
  }
  void fill(std::uint64_t records) {
    for (std::uint64_t i = 0; i < records; ++i) tree.put(spread(i), Bytes(200, 'v'));
    checkpoint();
  }

  // With so many answers at most; how many bytes they had.
  std::size_t fetch(const Pin& target, std::uint64_t answers = ~0ULL) {
    RangeFetch ranges(forest);
    const std::size_t bytes = fetch_draft(ranges, target, answers);
    if (!ranges.complete()) return bytes;
    tree.become(ranges.pin(0)->root);
    forest->drafts().clear();
    EXPECT_EQ(checkpoint()->root.summary(), target->root.summary());
    return bytes;
  }
  // This saves what it has fetched as a draft, and does not install it.
  std::size_t fetch_draft(RangeFetch& ranges, const Pin& target, std::uint64_t answers = ~0ULL) {
    ranges.want(0, target->root.summary(), stored);
    std::size_t bytes = 0;
    for (; answers > 0 && !ranges.complete(); --answers) {
      const auto asked = ranges.draw(64);
      const Bytes answer = give_ranges(
          ranges.request(asked), [&](auto) { return target; }, 8 << 10);
      STEWARD_CHECK(ranges.take(answer, asked) > 0U);
      ranges.give_back(asked);
      bytes += answer.size();
    }
    save();
    return bytes;
  }

  const std::size_t cache_bytes;
  const std::uint64_t slack_bytes;
  storage::testing::MemoryStore store;
  std::shared_ptr<Forest> forest = std::make_shared<Forest>();
  Tree tree{forest};
  Pin stored;
  std::shared_ptr<storage::MemoryTape> tape;  // as of the last save
};

}  // namespace steward::records
