#include "service/data/ordered_tree.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "common/split_mix.h"

namespace steward::kv {
namespace {

class OrderedTreeTest : public testing::Test {
 protected:
  using Entries = std::vector<std::pair<Bytes, Bytes>>;

  std::uint64_t below(std::uint64_t end) { return split_mix(seed_) % end; }
  // Some are long, and differ only at their ends.
  Bytes any_text() { return Bytes(below(4) * 90, 'x') + std::to_string(below(2000)); }
  Entries::iterator expected_at(std::uint64_t rank) {
    return expected_.begin() + static_cast<std::ptrdiff_t>(rank);
  }

  // Returns the work.
  std::uint64_t change(const std::function<void(OrderedTree&)>& steps) {
    Draft draft(store_, {.budgeted = UINT64_MAX});
    OrderedTree tree(draft, TreeNode(root_.encoded()));
    steps(tree);
    root_ = tree.root();
    draft.commit(store_);
    return draft.work().budgeted;
  }

  void put_any(OrderedTree& tree) {
    const Bytes key = any_text();
    const Bytes value = any_text();
    const auto next = std::ranges::lower_bound(expected_, key, {}, &Entries::value_type::first);
    const OrderedTree::Place place = tree.find(key);
    ASSERT_EQ(expected_at(tree.rank_of(place)), next);
    ASSERT_EQ(place.entry.has_value(), next != expected_.end() && next->first == key);
    place.entry ? tree.set_value(place, value) : tree.insert(place, key, value);
    (place.entry ? next : expected_.emplace(next, key, ""))->second = value;
  }

  void erase_any(OrderedTree& tree, std::uint64_t most) {
    const std::uint64_t first = below(expected_.size());
    const std::uint64_t count = 1 + below(std::min(most, expected_.size() - first));
    tree.erase({first, count});
    expected_.erase(expected_at(first), expected_at(first + count));
  }

  void expect_entries(bool descends) {
    Draft draft(store_, {.budgeted = UINT64_MAX});
    Entries found;
    OrderedTree(draft, root_).walk({0, root_.entries(), descends}, [&](const Cell& cell) {
      found.emplace_back(draft.whole(cell.key), draft.whole(cell.value));
      return true;
    });
    if (descends) std::ranges::reverse(found);
    ASSERT_TRUE(found == expected_);
  }

  NodeStore store_{Records::in_memory()};
  TreeNode root_;
  Entries expected_;
  std::uint64_t seed_ = 1;
};

TEST_F(OrderedTreeTest, ItAgreesWithASortedVectorAndLeavesNoRecordBehind) {
  for (const std::uint64_t most_erased : {1U, 5U, 300U}) {
    for (int round = 0; round < 1000; ++round) {
      change([&](OrderedTree& tree) {
        for (int i = 0; i < 3; ++i) put_any(tree);
        erase_any(tree, 1);
      });
    }
    EXPECT_GE(root_.level(), 2);
    for (int round = 0; !expected_.empty(); ++round) {
      if (round % 100 == 0) expect_entries(round % 200 == 0);
      change([&](OrderedTree& tree) {
        if (round % 4 == 0) put_any(tree);
        erase_any(tree, most_erased);
      });
      store_.free_garbage(3);
    }
    store_.free_garbage(UINT64_MAX);
    EXPECT_EQ(store_.records().size(), 0U);
  }
}

TEST_F(OrderedTreeTest, AChangeOfOneEntryOrOfARangeTouchesFewNodes) {
  constexpr std::uint64_t kEntries = 100'000;
  change([](OrderedTree& tree) {
    for (std::uint64_t i = 0; i < kEntries; ++i) tree.insert(tree.at(i), {}, "element");
  });
  EXPECT_LT(change([](OrderedTree& tree) { tree.insert(tree.at(kEntries / 2), {}, "new"); }),
            6 * Draft::kPricePerWrite);
  EXPECT_LT(change([](OrderedTree& tree) {
              tree.erase({1, kEntries - 1});
            }),
            30 * Draft::kPricePerWrite);
  EXPECT_EQ(root_.entries(), 2U);
}

}  // namespace
}  // namespace steward::kv
