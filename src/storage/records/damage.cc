#include "storage/records/damage.h"

#include <algorithm>
#include <set>

namespace steward::records {
namespace {

// A read from a cold disk costs about the same up to this size.
constexpr std::int64_t kLeastReadCost = 2 << 10;

// Reads a node from the disk, and a leaf's chunks too. Null: one of them is damaged. The cache
// would hide a damaged link in a branch, which shows only when that link is followed.
std::shared_ptr<const Node> read_whole(Forest& forest, const Link& link, Range range) {
  auto node = forest.try_read(link, range, Forest::Use::kFromDisk);
  if (!node || node->is_branch()) return node;
  for (const Link& chunk : node->links) {
    if (!forest.try_read(chunk, range, Forest::Use::kFromDisk)) return nullptr;
  }
  return node;
}

void add_holes(Forest& forest, const Link& link, Range range, std::vector<Hole>& holes) {
  const std::set<Range>& suspects = forest.suspects();
  const auto suspect = suspects.lower_bound(range);
  if (link.empty() || suspect == suspects.end() || suspect->first > range.last()) return;
  const auto node = read_whole(forest, link, range);
  if (!node) return holes.push_back({range, link});
  for (unsigned i = 0; node->is_branch() && i < kFanout; ++i) {
    add_holes(forest, node->links[i], range.child(i), holes);
  }
}

// No digest changes, because the new node has the content of the old one.
void fill_hole(Forest& forest, Root& root, Range range, const Link& sound) {
  Link* link = &root.link;
  for (unsigned depth = 0; depth < range.depth; ++depth) {
    Node* above = forest.try_unwrite(*link, range.above(depth));
    if (above == nullptr) return;
    link = &above->links[range.above(depth).child_of(range.first)];
  }
  *link = sound;
}

}  // namespace

bool Scrub::step(Forest& forest, const Root& root, std::int64_t budget) {
  if (visit(forest, root.link, {}, budget)) return true;
  if (!forest.is_cold()) return false;
  while (const auto slice = lookahead_.next(from_, root.stored_bytes(), kAnyAddress)) {
    if (slice->first >= from_) forest.read_ahead(root.link, {}, *slice);
  }
  return false;
}

// False means that the budget is used up.
bool Scrub::visit(Forest& forest, const Link& link, Range range, std::int64_t& budget) {
  if (link.empty() || range.last() < from_) return true;
  const bool seen = range.first < from_;  // it lies on the path to where the last step ended
  auto node = read_whole(forest, link, range);
  if (!node && !seen) ++holes_;
  // The repair of a branch that is cached keeps its children, so these have to be checked too.
  if (!node) node = forest.try_read(link, range, Forest::Use::kOnce);
  if (!seen) {
    std::int64_t read = link.size;
    for (std::size_t i = 0; node && !node->is_branch() && i < node->links.size(); ++i) {
      read += node->links[i].size;
    }
    bytes_ += static_cast<std::uint64_t>(read);
    budget -= std::max(read, kLeastReadCost);
  }
  for (unsigned i = 0; node && node->is_branch() && i < kFanout; ++i) {
    if (!visit(forest, node->links[i], range.child(i), budget)) return false;
  }
  if (budget > 0 || range.last() == Range().last()) return true;
  from_ = range.last() + 1;
  return false;
}

std::vector<Hole> find_holes(Forest& forest, const Link& link, Range range) {
  std::vector<Hole> holes;
  add_holes(forest, link, range, holes);
  return holes;
}

void mend(Forest& forest, const Root& sound) {
  if (forest.suspects().empty()) return;
  for (Root* root : forest.roots(Forest::Scope::kAll)) {
    for (const auto& [range, link] : find_holes(forest, root->link)) {
      const auto good = forest.link_at(sound, range);
      if (good && good->digested && link.digested && good->digest == link.digest) {
        fill_hole(forest, *root, range, *good);
      }
    }
  }
}

void review_suspects(Forest& forest, const std::vector<Pin>& snapshots) {
  std::set<Range> left;
  const auto look_at = [&](const Root& root) {
    for (const Hole& hole : find_holes(forest, root.link)) {
      left.insert(hole.range);
      // Suspects below a damaged branch can be checked only when that branch is mended.
      for (auto below = forest.suspects().lower_bound(hole.range);
           below != forest.suspects().end() && below->first <= hole.range.last(); ++below) {
        left.insert(*below);
      }
    }
  };
  for (const Root* root : forest.roots(Forest::Scope::kTrees)) look_at(*root);
  for (const Pin& snapshot : snapshots) look_at(snapshot->root);
  forest.suspects() = std::move(left);
}

}  // namespace steward::records
