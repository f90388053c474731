// Reads nodes before a step needs them (docs/protocols/storage.md#reading-ahead). Nothing that is
// read here reaches the forest.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "storage/records/node.h"
#include "storage/tape.h"

namespace steward::records {

inline constexpr std::uint64_t kAnyAddress = 1ULL << 63;

// Whoever wants nodes, and has left when `presence` is destroyed. The default never leaves.
class Asker {
 public:
  Asker() = default;
  explicit Asker(const std::shared_ptr<const void>& presence)
      : can_leave_(true), presence_(presence) {}

  bool has_left() const { return can_leave_ && presence_.expired(); }  // on any thread

 private:
  bool can_leave_ = false;
  std::weak_ptr<const void> presence_;
};

// The nodes whose ranges hold any of these positions, and that lead to bytes before `horizon`.
struct Wanted {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  std::uint64_t horizon = kAnyAddress;
  bool is_sweep = false;  // A sweep also wants the chunks of leaves, and the nodes in the cache.
  Asker asker = {};

  bool includes(const Link& link, Range range) const {
    return !link.empty() && link.oldest < horizon && range.first <= last && range.last() >= first;
  }
};

// Reads at most 256 nodes or 256 KiB, from the written node of `link` downwards. It follows only
// nodes that match their digest. It may run on any thread on which `tape` can be read.
void read_wanted(storage::Tape& tape, const Link& link, Range range, const Wanted& wanted);

// Keeps the reading ahead of a pass over the positions of some trees. Not thread-safe.
class Lookahead {
 public:
  // Returns the next positions to be read, if the reading is not far enough ahead of `cursor`.
  // The trees hold about `bytes`, and the pass needs only what lies before `horizon`.
  std::optional<Wanted> next(std::uint64_t cursor, std::uint64_t bytes, std::uint64_t horizon);

 private:
  std::uint64_t next_ = 0;  // It wraps around, like the cursor of compaction.
};

}  // namespace steward::records
