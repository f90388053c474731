// One node of an OrderedTree, which stays encoded while it is read and changed:
//   node         <level:1> <cell>...
//   leaf cell    <key> <value>
//   branch cell  <entries> <child> <key>
//   text         <2 × length> <bytes>, or <2 × kept + 1> <length> <record> <kept bytes>
// Numbers have 7 bits to a byte. All sizes are part of Feature::kCollections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/bytes.h"

namespace steward::kv {

// It is even for a node and odd for a long text. No record has the number 0.
using RecordNumber = std::uint64_t;

// A key or a value. A long one is a record of its own, and the node keeps at most its beginning.
struct Text {
  BytesView kept;
  std::uint64_t length = 0;
  RecordNumber record = 0;
};

// It points into its node, and is valid until that changes.
struct Cell {
  Text key = {};  // In a branch, no key of the child is lower. A branch's first key is empty.
  Text value = {};
  RecordNumber child = 0;
  std::uint64_t entries = 1;
};

class TreeNode {
 public:
  explicit TreeNode(std::uint8_t level = 0) : data_(1, static_cast<char>(level)), starts_{1} {}
  explicit TreeNode(Bytes encoded);
  const Bytes& encoded() const { return data_; }

  std::uint8_t level() const { return static_cast<std::uint8_t>(data_[0]); }
  bool is_leaf() const { return level() == 0; }
  std::size_t cells() const { return starts_.size() - 1; }
  Cell cell(std::size_t index) const;
  std::uint64_t entries_in(std::size_t index) const;
  std::uint64_t entries_before(std::size_t index) const;
  std::uint64_t entries() const { return entries_before(cells()); }
  // Returns the cell that holds this rank, and makes the rank relative to it. The rank behind the
  // last entry is in the last cell of a branch, and behind that of a leaf.
  std::size_t locate(std::uint64_t& rank) const;
  void add_references(std::vector<RecordNumber>& records) const;

  // The given cell or key may point into this node.
  void insert(std::size_t index, const Cell& cell);
  void replace(std::size_t index, const Cell& cell);
  void set_key(std::size_t index, const Text& key);
  void set_entries(std::size_t index, std::uint64_t entries);
  void erase(std::size_t index, std::size_t count = 1);

  bool is_overfull() const { return data_.size() > kMaxBytes || cells() > kMaxCells; }
  bool is_sparse() const { return data_.size() < kMaxBytes / 4 && cells() < kMaxCells / 4; }
  bool has_room_for(const TreeNode& other) const;
  TreeNode split_off_half();
  void append(const TreeNode& other);

 private:
  // Records keep so much within a leaf of theirs.
  static constexpr std::size_t kMaxBytes = 1000;
  static constexpr std::size_t kMaxCells = 128;

  Cell take_cell(BytesView& in) const;
  void splice(std::size_t index, BytesView encoded);

  Bytes data_;
  std::vector<std::uint32_t> starts_;  // of each cell, and then the end
};

}  // namespace steward::kv
