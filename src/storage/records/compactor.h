// Copies the old nodes of a forest to the end of its node log, in order of position, so that the
// old part of the log can be dropped (docs/protocols/storage.md#disk-space). It walks all roots
// together, so that nodes which they share stay shared. Not thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/records/node.h"
#include "storage/records/read_ahead.h"

namespace steward::records {

class Forest;

class Compactor {
 public:
  // A subtree that lies wholly at or after `horizon` is skipped. That costs its range's share of
  // `price`, which keeps passes from following each other so closely that they copy mostly
  // branches.
  struct Young {
    std::uint64_t horizon = kAnyAddress;
    std::uint64_t price = 0;
  };

  // Moves about `budget` bytes below `roots`, from the cursor on, and subtracts what it has moved
  // and skipped. It returns true at the end of a pass. Nodes that cannot be read stay where they
  // are.
  bool move(Forest& forest, const std::vector<Link*>& roots, Young young, std::int64_t& budget);
  std::int64_t skipped() const { return skipped_; }  // what skipping has cost in the last call

  std::uint64_t cursor() const { return cursor_; }
  void set_cursor(std::uint64_t position) { cursor_ = position; }

 private:
  struct Stop {
    Range range;
    std::vector<Link*> links;  // of all roots to this range
    // Leaves with a large value in this range that stand higher up in their trees. They wait for
    // the deepest version of that value, with which they may share chunks.
    std::vector<Link*> leaves;
  };

  bool move(Forest& forest, Stop stop, std::int64_t& budget);
  bool move_child(Forest& forest, const Stop& above, const std::vector<Link*>& branches,
                  unsigned index, std::int64_t& budget);

  std::uint64_t cursor_ = 0;  // this pass has moved all positions before it
  Young young_;
  std::int64_t skipped_ = 0;
};

}  // namespace steward::records
