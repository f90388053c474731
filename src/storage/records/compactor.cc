#include "storage/records/compactor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/records/forest.h"
#include "storage/records/leaf.h"

namespace steward::records {
namespace {

bool is_same_node(const Link& one, const Link& other) {
  if (one.unwritten || other.unwritten) return one.unwritten == other.unwritten;
  // No digest covers the other fields, so one of two links may be damaged in any of them.
  return one.address == other.address && one.size == other.size && one.oldest == other.oldest &&
         one.digest == other.digest;
}

bool has_same_digest(const Link& one, const Link& other) {
  return one.digested && other.digested && one.digest == other.digest;
}

// The links to one range, sorted by what has to be done with them.
class Versions {
 public:
  Versions(Forest& forest, const std::vector<Link*>& links, Range range) {
    std::vector<Link*> distinct;
    for (Link* link : links) {
      const auto same = std::ranges::find_if(
          distinct, [link](const Link* other) { return is_same_node(*link, *other); });
      if (same != distinct.end()) {
        aliases_.emplace_back(link, *same);
      } else if (!link->empty()) {
        distinct.push_back(link);
      }
    }
    for (Link* link : distinct) open(forest, link, range);
  }

  // A second copy of a leaf gives way only to one that has been read and moved whole, because
  // either may be the only one that is not damaged.
  void share_results() const {
    for (const auto& [twin, original] : twins_) {
      if (!original->unwritten) *twin = *original;
    }
    for (const auto& [alias, original] : aliases_) *alias = *original;
  }

  std::vector<Link*> leaves;
  std::vector<Link*> branches;

 private:
  void open(Forest& forest, Link* link, Range range) {
    const auto twin = std::ranges::find_if(
        leaves, [link](const Link* other) { return has_same_digest(*link, *other); });
    if (twin != leaves.end()) {
      twins_.emplace_back(link, *twin);
    } else if (const Node* node = forest.try_unwrite(*link, range)) {
      (node->is_branch() ? branches : leaves).push_back(link);
    }
  }

  std::vector<std::pair<Link*, const Link*>> twins_;    // equal leaves in different places
  std::vector<std::pair<Link*, const Link*>> aliases_;  // links to the same node
};

// A node with changes is left to its tree, which may change it again before it is written.
void finish_move(Forest& forest, Link& link, std::int64_t& budget) {
  budget -= std::max<std::int64_t>(link.size, std::ssize(link.unwritten->data));
  if (link.digested) forest.write(link);
}

// Versions of a large value share the chunks that have not changed.
void move_leaves(Forest& forest, const std::vector<Link*>& leaves, Range range,
                 std::int64_t& budget) {
  std::map<crypto::Digest, Link> moved;
  for (Link* leaf : leaves) {
    bool whole = true;
    for (Link& chunk : leaf->unwritten->links) {
      if (const auto known = chunk.digested ? moved.find(chunk.digest) : moved.end();
          known != moved.end()) {
        chunk = known->second;
      } else if (const Node* node = forest.try_unwrite(chunk, range)) {
        budget -= std::ssize(node->data);
        forest.write(chunk);
        if (leaves.size() > 1) moved.emplace(chunk.digest, chunk);
      } else {
        whole = false;
      }
    }
    if (whole) finish_move(forest, *leaf, budget);
  }
}

// Branches that have come to lead to the same nodes are written once.
void finish_branches(Forest& forest, const std::vector<Link*>& branches, std::int64_t& budget) {
  std::vector<std::pair<const Link*, std::shared_ptr<const Node>>> written;
  for (Link* branch : branches) {
    const auto same = std::ranges::find_if(written, [branch](const auto& other) {
      return has_same_digest(*branch, *other.first) &&
             std::ranges::equal(branch->unwritten->links, other.second->links, is_same_node);
    });
    if (same != written.end()) {
      *branch = *same->first;
      continue;
    }
    if (branches.size() > 1) written.emplace_back(branch, branch->unwritten);
    finish_move(forest, *branch, budget);
  }
}

}  // namespace

bool Compactor::move(Forest& forest, const std::vector<Link*>& roots, Young young,
                     std::int64_t& budget) {
  young_ = young;
  skipped_ = 0;
  const bool finished = move(forest, {{}, roots, {}}, budget);
  if (finished) cursor_ = 0;
  forest.flush();
  return finished;
}

// False means that the budget is used up. The path to the cursor then stays in memory.
bool Compactor::move(Forest& forest, Stop stop, std::int64_t& budget) {
  const Range range = stop.range;
  if (range.last() < cursor_) return true;
  const auto is_young = [this](const Link* link) { return link->oldest >= young_.horizon; };
  if (std::erase_if(stop.links, is_young) > 0 && stop.links.empty() && range.first >= cursor_) {
    const auto share = static_cast<std::int64_t>(young_.price >> range.depth >> range.depth);
    skipped_ += share;
    budget -= share;
  }
  const Versions versions(forest, stop.links, range);
  for (Link* leaf : versions.leaves) {
    if (versions.branches.empty() || !leaf->unwritten->links.empty()) {
      stop.leaves.push_back(leaf);
    } else if (range.first >= cursor_) {
      finish_move(forest, *leaf, budget);
    }
  }
  bool finished = true;
  if (versions.branches.empty()) move_leaves(forest, stop.leaves, range, budget);
  for (unsigned i = 0; finished && !versions.branches.empty() && i < kFanout; ++i) {
    finished = move_child(forest, stop, versions.branches, i, budget);
  }
  if (finished) finish_branches(forest, versions.branches, budget);
  versions.share_results();
  if (!finished || budget > 0 || range.last() == Range().last()) return finished;
  cursor_ = range.last() + 1;
  return false;
}

bool Compactor::move_child(Forest& forest, const Stop& above, const std::vector<Link*>& branches,
                           unsigned index, std::int64_t& budget) {
  Stop child{above.range.child(index), {}, {}};
  for (Link* branch : branches) {
    Link& link = branch->unwritten->links[index];
    if (!link.empty()) child.links.push_back(&link);
  }
  for (Link* leaf : above.leaves) {
    if (!leaf->unwritten) continue;  // it belonged to an earlier child
    const std::uint64_t position = LeafCursor(*leaf->unwritten).key().position;
    if (above.range.child_of(position) == index) child.leaves.push_back(leaf);
  }
  return (child.links.empty() && child.leaves.empty()) || move(forest, std::move(child), budget);
}

}  // namespace steward::records
