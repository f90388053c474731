// The numbered records of all collections, and the stack of those that wait to be freed
// (docs/protocols/collections.md). Copies cost nothing. Not thread-safe.
#pragma once

#include <cstdint>
#include <span>

#include "service/data/tree_node.h"
#include "steward/records.h"

namespace steward::kv {

class NodeStore {
 public:
  // The owner stores these in a page.
  struct Counters {
    std::uint64_t records_made = 0;
    std::uint64_t garbage_lists = 0;  // the height of the stack
  };

  explicit NodeStore(const Records& empty) : records_(empty) {}

  Bytes get(RecordNumber record) const;  // It exists.
  void put(RecordNumber record, BytesView content);
  void erase(RecordNumber record);
  void clear();
  std::uint64_t bytes() const { return records_.bytes(); }

  // These records become garbage, with all that they refer to.
  void discard(std::span<const RecordNumber> records);
  bool has_garbage() const { return counters_.garbage_lists > 0; }
  void free_garbage(std::uint64_t most_records);

  const Counters& counters() const { return counters_; }
  Counters& counters() { return counters_; }
  Records& records() { return records_; }

 private:
  std::vector<RecordNumber> take_garbage();

  Records records_;
  Counters counters_;
};

}  // namespace steward::kv
