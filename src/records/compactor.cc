#include "records/compactor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "records/forest.h"

namespace steward::records {
namespace {

bool have_same_content(const Link& one, const Link& other) {
  if (one.digested && other.digested) return one.digest == other.digest;
  return one.unwritten && one.unwritten == other.unwritten;
}

// The links to one range, sorted by what has to be done with them.
struct Versions {
  std::vector<Link*> leaves;
  std::vector<Link*> branches;
  std::vector<std::pair<Link*, const Link*>> copies;  // each becomes equal to one of the above
};

Versions open_versions(Forest& forest, const std::vector<Link*>& links, Range range) {
  Versions versions;
  std::vector<Link*> distinct;
  for (Link* link : links) {
    const auto same = std::ranges::find_if(
        distinct, [link](const Link* other) { return have_same_content(*link, *other); });
    if (same != distinct.end()) {
      versions.copies.emplace_back(link, *same);
    } else if (!link->empty()) {
      distinct.push_back(link);
    }
  }
  for (Link* link : distinct) {
    if (const Node* node = forest.try_unwrite(*link, range)) {
      (node->is_branch() ? versions.branches : versions.leaves).push_back(link);
    } else {
      std::erase_if(versions.copies, [link](const auto& copy) { return copy.second == link; });
    }
  }
  return versions;
}

// A node with changes is left to its tree, which may change it again before it is written.
void finish_move(Forest& forest, Link& link, std::int64_t& budget) {
  budget -= std::max<std::int64_t>(link.size, std::ssize(link.unwritten->data));
  if (link.digested) forest.write(link);
}

// Versions of a value that has grown share its full chunks.
void move_leaves(Forest& forest, const std::vector<Link*>& leaves, Range range,
                 std::int64_t& budget) {
  std::map<crypto::Digest, Link> moved;
  for (Link* leaf : leaves) {
    for (Link& chunk : leaf->unwritten->links) {
      if (const auto known = chunk.digested ? moved.find(chunk.digest) : moved.end();
          known != moved.end()) {
        chunk = known->second;
      } else if (const Node* node = forest.try_unwrite(chunk, range)) {
        budget -= std::ssize(node->data);
        forest.write(chunk);
        if (leaves.size() > 1) moved.emplace(chunk.digest, chunk);
      }
    }
    finish_move(forest, *leaf, budget);
  }
}

}  // namespace

bool Compactor::move(Forest& forest, const std::vector<Link*>& roots, std::int64_t& budget) {
  const bool finished = move(forest, roots, {}, budget);
  if (finished) cursor_ = 0;
  forest.flush();
  return finished;
}

// Moves everything from the cursor on, however young: by the next pass it would be the oldest.
// False means that the budget is used up. The path to the cursor then stays in memory.
bool Compactor::move(Forest& forest, const std::vector<Link*>& links, Range range,
                     std::int64_t& budget) {
  if (range.last() < cursor_) return true;
  const Versions versions = open_versions(forest, links, range);
  if (range.first >= cursor_) move_leaves(forest, versions.leaves, range, budget);
  const bool finished = move_children(forest, versions.branches, range, budget);
  for (const auto& [copy, original] : versions.copies) *copy = *original;
  if (!finished || budget > 0 || range.last() == Range().last()) return finished;
  cursor_ = range.last() + 1;
  return false;
}

bool Compactor::move_children(Forest& forest, const std::vector<Link*>& branches, Range range,
                              std::int64_t& budget) {
  std::vector<Link*> children;
  for (unsigned i = 0; i < kFanout; ++i) {
    children.clear();
    for (Link* branch : branches) {
      Link& child = branch->unwritten->links[i];
      if (!child.empty()) children.push_back(&child);
    }
    if (!children.empty() && !move(forest, children, range.child(i), budget)) return false;
  }
  for (Link* branch : branches) finish_move(forest, *branch, budget);
  return true;
}

}  // namespace steward::records
