// A B+ tree whose entries are found by key or by rank. Either the keys ascend, or all are empty.
// The root is held here, and all other nodes are in a Draft. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "service/data/draft.h"

namespace steward::kv {

// Consecutive ranks, and the direction in which they are visited.
struct Ranks {
  std::uint64_t first = 0;  // the lowest
  std::uint64_t count = 0;
  bool descends = false;
};

class OrderedTree {
 public:
  // Where an entry is, or would be inserted. It is valid until the tree changes.
  struct Place {
    struct Step {
      RecordNumber node = 0;  // 0 is the root.
      std::size_t index = 0;
    };
    std::vector<Step> path;
    std::optional<Cell> entry;
  };
  using Visit = std::function<bool(const Cell&)>;  // False ends a walk.

  OrderedTree(Draft& draft, TreeNode root) : draft_(draft), root_(std::move(root)) {}

  const TreeNode& root() const { return root_; }
  std::uint64_t size() const { return root_.entries(); }

  Place find(BytesView key) const;
  Place at(std::uint64_t rank) const;  // up to size()
  std::uint64_t rank_of(const Place& place) const;
  void walk(Ranks ranks, const Visit& visit) const { walk(root_, ranks, visit); }

  // The texts must not point into a tree. In a tree with keys, `place` comes from find(key).
  void insert(const Place& place, BytesView key, BytesView value);
  void set_value(const Place& place, BytesView value);
  // It takes logarithmic time, because whole subtrees become garbage.
  void erase(Ranks ranks);
  // This tree is empty before.
  void copy_from(const OrderedTree& other) { root_ = copy_of(other.root_); }

 private:
  const TreeNode& read(RecordNumber node) const { return node == 0 ? root_ : draft_.read(node); }
  TreeNode& edit(RecordNumber node) { return node == 0 ? root_ : draft_.edit(node); }
  int compare(const Text& stored, BytesView key) const;
  std::pair<std::size_t, bool> search(const TreeNode& node, BytesView key) const;
  bool walk(const TreeNode& node, Ranks ranks, const Visit& visit) const;
  void split_along(const Place& place);
  void split_child(TreeNode& parent, std::size_t index);
  void erase_below(TreeNode& node, std::uint64_t first, std::uint64_t count);
  bool merge_children(TreeNode& parent, std::size_t left);
  TreeNode copy_of(const TreeNode& node);

  Draft& draft_;
  TreeNode root_;
};

}  // namespace steward::kv
