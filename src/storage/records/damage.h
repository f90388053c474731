// Finds and mends nodes that the disk no longer holds as they were written
// (docs/protocols/storage.md#scrubbing-and-repair). Each failed read leaves its range among the
// forest's *suspects*. A *hole* is a node of one tree that fails now; a leaf counts as one if one
// of its chunks fails.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/records/forest.h"

namespace steward::records {

// One pass over a tree that reads each node from the disk. Each step starts from the root that it
// is given, so the pass holds no snapshot and the tree may change in between.
class Scrub {
 public:
  // Reads about `budget` bytes, and counts a small node as 2 KiB. True at the end of the tree.
  bool step(Forest& forest, const Root& root, std::int64_t budget);

  std::uint64_t position() const { return from_; }  // all before it has been read
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t holes() const { return holes_; }

 private:
  bool visit(Forest& forest, const Link& link, Range range, std::int64_t& budget);

  std::uint64_t from_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t holes_ = 0;
  Lookahead lookahead_;
};

struct Hole {
  Range range;
  Link link;
};

// The holes in suspect ranges below `link`, which stands for `range`.
std::vector<Hole> find_holes(Forest& forest, const Link& link, Range range = {});

// Fills the holes of all roots for which `sound` has a node with the same digest.
void mend(Forest& forest, const Root& sound);

// Forgets the suspects in which no tree and none of these snapshots has a hole.
void review_suspects(Forest& forest, const std::vector<Pin>& snapshots);

}  // namespace steward::records
