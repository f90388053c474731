// The records that one command reads and changes, and the work that this costs in the units of
// request_limits.h. Nothing reaches the store before commit(). Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "service/data/node_store.h"

namespace steward::kv {

class Draft {
 public:
  // Results depend on all prices, so they are part of Feature::kCollections.
  static constexpr std::uint64_t kPricePerRead = 4096;
  static constexpr std::uint64_t kPricePerWrite = 8192;
  static constexpr std::uint64_t kPricePerWrittenByte = 8;  // of a long text
  static constexpr std::uint64_t kPricePerStep = 256;       // one search or change in memory

  struct Work {
    std::uint64_t budgeted = 0;
    std::uint64_t allowed = 0;  // An allowance has covered it.

    std::uint64_t total() const { return budgeted + allowed; }
  };

  // `store` outlives it, and does not change before commit().
  Draft(const NodeStore& store, Work most_work)
      : store_(store), records_made_(store.counters().records_made), most_work_(most_work) {}

  // It replaces what is left of the last allowance. None covers the bytes of stored texts.
  void allow(std::uint64_t work) { allowance_ = work; }
  void charge(std::uint64_t work);
  Work work() const { return work_; }
  // Runs `extra` without a budget, and returns its work instead of counting it.
  Work run_aside(const std::function<void()>& extra);
  // Loops end early once this is true, so their results must then be dropped.
  bool is_over_budget() const {
    return work_.budgeted > most_work_.budgeted || work_.allowed > most_work_.allowed;
  }

  // A reference stays valid until its node is removed.
  const TreeNode& read(RecordNumber node) { return load(node).node; }
  TreeNode& edit(RecordNumber node);
  RecordNumber add(TreeNode node);
  void remove(RecordNumber node);  // What it refers to stays.
  void discard(RecordNumber node) { garbage_.push_back(node); }

  // The results point into the arguments.
  Text add_key(BytesView key);
  Text add_value(BytesView value);
  BytesView whole(const Text& text);  // It is valid as long as `text` is.
  void remove(const Text& text);

  std::int64_t added_bytes() const;
  void commit(NodeStore& store) const;

 private:
  struct OpenNode {
    TreeNode node;
    std::size_t stored_bytes = 0;  // 0 if it is new
    bool has_changed = false;
  };

  OpenNode& load(RecordNumber node);
  Text add_long(BytesView text, std::size_t kept);
  bool is_new(RecordNumber record) const { return record / 2 > store_.counters().records_made; }

  const NodeStore& store_;
  std::map<RecordNumber, OpenNode> nodes_;
  std::map<RecordNumber, Bytes> texts_;
  std::vector<RecordNumber> removed_;
  std::vector<RecordNumber> garbage_;
  std::uint64_t removed_bytes_ = 0;
  std::uint64_t records_made_;
  Work most_work_;
  Work work_;
  std::uint64_t allowance_ = 0;
};

}  // namespace steward::kv
