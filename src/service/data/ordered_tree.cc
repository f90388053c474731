#include "service/data/ordered_tree.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::kv {
namespace {

constexpr std::uint64_t kPricePerVisitedCell = 32;

// The shortest beginning of `upper` that is above `lower`.
BytesView separator_of(BytesView lower, BytesView upper) {
  const auto common = std::ranges::mismatch(lower, upper).in2 - upper.begin();
  return upper.substr(0, static_cast<std::size_t>(common) + 1);
}

}  // namespace

// --- reading

int OrderedTree::compare(const Text& stored, BytesView key) const {
  const bool needs_rest = stored.record != 0 && key.starts_with(stored.kept);
  return (needs_rest ? draft_.whole(stored) : stored.kept).compare(key);
}

// Returns the first cell whose key is not lower, and whether it is equal.
std::pair<std::size_t, bool> OrderedTree::search(const TreeNode& node, BytesView key) const {
  draft_.charge(Draft::kPricePerStep);
  std::size_t low = 0;
  for (std::size_t high = node.cells(); low < high;) {
    const std::size_t middle = (low + high) / 2;
    const int order = compare(node.cell(middle).key, key);
    if (order == 0) return {middle, true};
    if (order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return {low, false};
}

OrderedTree::Place OrderedTree::find(BytesView key) const {
  Place place;
  place.path.reserve(root_.level() + 1U);
  for (RecordNumber number = 0;;) {
    const TreeNode& node = read(number);
    const auto [index, is_equal] = search(node, key);
    place.path.push_back({number, is_equal || node.is_leaf() ? index : index - 1});
    if (node.is_leaf()) {
      if (is_equal) place.entry = node.cell(index);
      return place;
    }
    number = node.cell(place.path.back().index).child;
  }
}

OrderedTree::Place OrderedTree::at(std::uint64_t rank) const {
  Place place;
  place.path.reserve(root_.level() + 1U);
  for (RecordNumber number = 0;;) {
    draft_.charge(Draft::kPricePerStep);
    const TreeNode& node = read(number);
    const std::size_t index = node.locate(rank);
    place.path.push_back({number, index});
    if (node.is_leaf()) {
      if (index < node.cells()) place.entry = node.cell(index);
      return place;
    }
    number = node.cell(index).child;
  }
}

std::uint64_t OrderedTree::rank_of(const Place& place) const {
  std::uint64_t rank = 0;
  for (const auto& [node, index] : place.path) rank += read(node).entries_before(index);
  return rank;
}

bool OrderedTree::walk(const TreeNode& node, Ranks ranks, const Visit& visit) const {
  if (ranks.count == 0) return true;
  draft_.charge(Draft::kPricePerStep);
  std::uint64_t first = ranks.first;
  std::uint64_t last = ranks.first + ranks.count - 1;
  const std::size_t lowest = node.locate(first);
  const std::size_t highest = node.locate(last);
  for (std::size_t done = 0; done <= highest - lowest; ++done) {
    draft_.charge(kPricePerVisitedCell);
    const std::size_t index = ranks.descends ? highest - done : lowest + done;
    const Cell cell = node.cell(index);
    const std::uint64_t from = index == lowest ? first : 0;
    const Ranks below{from, (index == highest ? last + 1 : cell.entries) - from, ranks.descends};
    const bool goes_on = node.is_leaf() ? visit(cell) : walk(read(cell.child), below, visit);
    if (!goes_on || draft_.is_over_budget()) return false;
  }
  return true;
}

// --- growing

void OrderedTree::insert(const Place& place, BytesView key, BytesView value) {
  for (const auto& [number, index] : place.path) {
    draft_.charge(Draft::kPricePerStep);
    TreeNode& node = edit(number);
    if (node.is_leaf()) {
      node.insert(index, {draft_.add_key(key), draft_.add_value(value)});
    } else {
      node.set_entries(index, node.entries_in(index) + 1);
    }
  }
  split_along(place);
}

void OrderedTree::set_value(const Place& place, BytesView value) {
  const auto& [leaf, index] = place.path.back();
  draft_.remove(place.entry->value);
  edit(leaf).replace(index, {place.entry->key, draft_.add_value(value)});
  split_along(place);
}

void OrderedTree::split_along(const Place& place) {
  for (std::size_t depth = place.path.size() - 1; depth > 0; --depth) {
    const auto& [parent, index] = place.path[depth - 1];
    if (read(place.path[depth].node).is_overfull()) split_child(edit(parent), index);
  }
  if (!root_.is_overfull()) return;
  TreeNode below = std::exchange(root_, TreeNode(static_cast<std::uint8_t>(root_.level() + 1)));
  root_.insert(0, {.child = draft_.add(std::move(below))});
  split_child(root_, 0);
}

void OrderedTree::split_child(TreeNode& parent, std::size_t index) {
  probe<"node of a collection split">();
  TreeNode& lower = edit(parent.cell(index).child);
  const RecordNumber added = draft_.add(lower.split_off_half());
  TreeNode& upper = edit(added);
  Text key = upper.cell(0).key;
  if (upper.is_leaf()) {
    const BytesView last = draft_.whole(lower.cell(lower.cells() - 1).key);
    key = draft_.add_key(separator_of(last, draft_.whole(key)));
  }
  parent.set_entries(index, lower.entries());
  parent.insert(index + 1, {.key = key, .child = added, .entries = upper.entries()});
  if (!upper.is_leaf()) upper.set_key(0, {});
}

TreeNode OrderedTree::copy_of(const TreeNode& node) {
  TreeNode copy(node.level());
  for (std::size_t i = 0; i < node.cells() && !draft_.is_over_budget(); ++i) {
    draft_.charge(2 * kPricePerVisitedCell);
    Cell cell = node.cell(i);
    cell.key = draft_.add_key(draft_.whole(cell.key));
    cell.value = draft_.add_value(draft_.whole(cell.value));
    if (cell.child != 0) cell.child = draft_.add(copy_of(read(cell.child)));
    copy.insert(i, cell);
  }
  return copy;
}

// --- shrinking

void OrderedTree::erase(Ranks ranks) {
  if (ranks.count == 0) return;
  erase_below(root_, ranks.first, ranks.count);
  while (!root_.is_leaf() && root_.cells() == 1) {
    const RecordNumber only = root_.cell(0).child;
    root_ = read(only);
    draft_.remove(only);
  }
  if (root_.cells() == 0) root_ = TreeNode();
}

void OrderedTree::erase_below(TreeNode& node, std::uint64_t first, std::uint64_t count) {
  const std::size_t lowest = node.locate(first);
  for (std::size_t index = lowest; count > 0; first = 0) {
    draft_.charge(Draft::kPricePerStep);
    const Cell cell = node.cell(index);
    const std::uint64_t erased = std::min(count, cell.entries - first);
    count -= erased;
    if (erased < cell.entries) {
      erase_below(edit(cell.child), first, erased);
      node.set_entries(index++, cell.entries - erased);
      continue;
    }
    // Erasing single entries leaves no garbage, so one command adds only a short list of it.
    if (erased > 1) {
      draft_.discard(cell.child);
    } else if (cell.child != 0) {
      erase_below(edit(cell.child), 0, 1);
      draft_.remove(cell.child);
    }
    draft_.remove(cell.key);
    draft_.remove(cell.value);
    node.erase(index);
  }
  if (node.is_leaf() || node.cells() == 0) return;
  draft_.remove(node.cell(0).key);
  node.set_key(0, {});
  const std::size_t shrunk = std::min(lowest, node.cells() - 1);
  if (!read(node.cell(shrunk).child).is_sparse()) return;
  if (!merge_children(node, shrunk) && shrunk > 0) merge_children(node, shrunk - 1);
}

bool OrderedTree::merge_children(TreeNode& parent, std::size_t left) {
  if (left + 1 == parent.cells()) return false;
  const Cell lower = parent.cell(left);
  const Cell upper = parent.cell(left + 1);
  if (!read(lower.child).has_room_for(read(upper.child))) return false;
  probe<"nodes of a collection merged">();
  TreeNode& moved = edit(upper.child);
  moved.is_leaf() ? draft_.remove(upper.key) : moved.set_key(0, upper.key);
  edit(lower.child).append(moved);
  draft_.remove(upper.child);
  parent.erase(left + 1);
  parent.set_entries(left, lower.entries + upper.entries);
  return true;
}

}  // namespace steward::kv
