#include "records/tree.h"

#include <algorithm>
#include <utility>

namespace steward::records {
namespace {

using Use = Forest::Use;

// Changes are written as they go, so that a checkpoint has little left to do: the branches above
// this depth, which many changes share.
constexpr std::size_t kSpillBytes = 256 << 10;
constexpr unsigned kSpillDepth = 7;

constexpr std::uint64_t kBytesAroundRecord = 48;
// Moving less at a time would mostly write the way there.
constexpr std::uint64_t kLeastMoved = 32 << 10;

bool belongs_in_a_leaf(const Node& leaf) {
  return weight(leaf) <= kMaxLeafWeight || LeafCursor(leaf).at_last();
}

}  // namespace

Tree::Tree(std::shared_ptr<Forest> forest, Root root)
    : forest_(std::move(forest)), number_(forest_->trees_made_++), root_(std::move(root)) {
  forest_->trees_[number_] = this;
}

Tree& Tree::operator=(const Tree& other) {
  forest_->trees_.erase(number_);
  forest_ = other.forest_;
  number_ = forest_->trees_made_++;
  forest_->trees_[number_] = this;
  root_ = other.root_;
  return *this;
}

// --- reading

std::shared_ptr<const Node> Tree::leaf_of(RecordKey key) const {
  std::shared_ptr<const Node> node;
  Range range;
  for (const Link* link = &root_.link; !link->empty(); ++range.depth) {
    node = forest_->read(*link, Use::kAgain);
    if (!node->is_branch()) return node;
    link = &node->links[range.child_of(key.position)];
  }
  return nullptr;
}

std::optional<std::size_t> Tree::length(RecordKey key) const {
  const auto leaf = leaf_of(key);
  if (!leaf) return std::nullopt;
  LeafCursor record(*leaf);
  return record.seek(key) ? std::optional(record.length()) : std::nullopt;
}

std::optional<Bytes> Tree::get(RecordKey key) const {
  const auto leaf = leaf_of(key);
  if (!leaf) return std::nullopt;
  LeafCursor record(*leaf);
  if (!record.seek(key)) return std::nullopt;
  Bytes value(record.inline_value());
  value.reserve(record.length());
  for (const Link& chunk : record.chunks()) value += forest_->read(chunk, Use::kAgain)->data;
  return value;
}

bool Tree::scan(const Link& link, Range range, std::uint64_t from, const Visit& visit) const {
  if (link.empty() || range.last() < from) return true;
  const auto node = forest_->read(link, range.depth <= kSpillDepth ? Use::kAgain : Use::kOnce);
  for (unsigned i = 0; node->is_branch() && i < kFanout; ++i) {
    if (!scan(node->links[i], range.child(i), from, visit)) return false;
  }
  for (LeafCursor record(*node); !record.at_end(); record.next()) {
    if (record.key().position >= from && !visit(record.key())) return false;
  }
  return true;
}

// --- changing

bool Tree::erase(RecordKey key) {
  if (!length(key)) return false;
  change({key, Change::kErase, {}});
  return true;
}

Node& Tree::open(Link& link) {
  if (link.empty()) link = link_to({});
  if (!link.unwritten) unwritten_ += link.size;
  Node& node = forest_->unwrite(link);
  link.digested = false;
  link.hot = link.hot || forest_->cache_.admits();
  return node;
}

void Tree::change(const Change& what) {
  const std::uint64_t before = stored_bytes();
  change(root_.link, {}, what);
  if (stored_bytes() < before) forest_->erased_ += before - stored_bytes();
  if (stored_bytes() > before) unwritten_ += stored_bytes() - before;
  spill();
}

// True if the range above may have become a leaf by it.
bool Tree::change(Link& link, Range range, const Change& what) {
  Node& node = open(link);
  if (node.is_branch()) {
    const unsigned i = range.child_of(what.key.position);
    return change(node.links[i], range.child(i), what) && join(link);
  }
  const std::size_t before = weight(node);
  change_leaf(node, what);
  const std::size_t after = weight(node);
  split(node, range);
  if (after == 0) link = {};
  return after < before;
}

void Tree::change_leaf(Node& leaf, const Change& what) {
  LeafCursor record(leaf);
  std::vector<Link> full;
  Bytes begun;
  if (record.seek(what.key)) {
    if (what.kind == Change::kAppend) {
      const auto chunks = record.chunks();
      std::ranges::copy(chunks.first(record.length() / kChunkBytes), std::back_inserter(full));
      begun = record.inline_value();
      if (full.size() < chunks.size()) begun = forest_->read(chunks.back(), Use::kOnce)->data;
    }
    --root_.records;
    root_.bytes -= what.key.name.size() + record.length();
    record.erase(leaf);
  }
  if (what.kind == Change::kErase) return;
  const BytesView rest = begun.empty() ? what.value : BytesView(begun += what.value);
  const std::size_t length = full.size() * kChunkBytes + rest.size();
  ++root_.records;
  root_.bytes += what.key.name.size() + length;
  if (length > kMaxInlineBytes) unwritten_ += rest.size();
  record.insert(leaf, what.key, std::move(full), rest);
}

void Tree::split(Node& leaf, Range range) {
  if (range.depth == kMaxDepth || belongs_in_a_leaf(leaf)) return;
  Node branch = Node::branch();
  for (LeafCursor record(leaf); !record.at_end(); record.next()) {
    record.copy_to(open(branch.links[range.child_of(record.key().position)]));
  }
  for (unsigned i = 0; i < kFanout; ++i) {
    if (!branch.links[i].empty()) split(*branch.links[i].unwritten, range.child(i));
  }
  leaf = std::move(branch);
  leaf.data.shrink_to_fit();
}

// What holds a branch is too much for a leaf.
bool Tree::join(Link& link) {
  Node joined;
  for (const Link& child : link.unwritten->links) {
    if (child.empty()) continue;
    const auto node = forest_->read(child, Use::kAgain);
    if (node->is_branch()) return false;
    for (LeafCursor record(*node); !record.at_end(); record.next()) record.copy_to(joined);
    if (!belongs_in_a_leaf(joined)) return false;
  }
  *link.unwritten = std::move(joined);
  return true;
}

Link& Tree::graft(Range range, std::size_t bytes) {
  spill();
  unwritten_ += bytes;
  Link* link = &root_.link;
  for (Range above; above.depth < range.depth; ++above.depth) {
    link = &open(*link).links.at(above.child_of(range.first));
  }
  return *link;
}

// --- writing

const Root& Tree::write() {
  forest_->write(root_.link);
  forest_->flush();
  unwritten_ = 0;
  return root_;
}

void Tree::spill() {
  if (unwritten_ < kSpillBytes) return;
  spill(root_.link, 0);
  forest_->flush();
  unwritten_ = 0;
}

void Tree::spill(Link& link, unsigned depth) {
  if (!link.unwritten || std::exchange(link.spilled, true)) return;
  if (depth == kSpillDepth || !link.unwritten->is_branch()) return forest_->write(link);
  for (Link& below : link.unwritten->links) spill(below, depth + 1);
}

// --- compaction

std::uint64_t Tree::stored_bytes() const { return bytes() + size() * kBytesAroundRecord; }

void Tree::compact(double owed, std::uint64_t most) {
  owed_ = std::min(owed_ + owed, 2 * static_cast<double>(stored_bytes()));
  if (owed_ <= 0) return;
  // In advance: the tree of a fetch does not live until it owes so much.
  const auto allowed =
      static_cast<std::int64_t>(std::clamp(static_cast<std::uint64_t>(owed_), kLeastMoved, most));
  std::int64_t left = allowed;
  if (move(root_.link, {}, left)) root_.compacted = 0;
  owed_ -= static_cast<double>(allowed - left);
  forest_->flush();
}

// All from root_.compacted on, however young: by the next round it would be the oldest. False: the
// budget is used up.
bool Tree::move(Link& link, Range range, std::int64_t& budget) {
  if (link.empty() || range.last() < root_.compacted) return true;
  const bool was_written = !link.unwritten;
  Node& node = forest_->unwrite(link);
  const bool leaf = !node.is_branch();
  for (unsigned i = 0; i < node.links.size(); ++i) {
    if (!leaf && !move(node.links[i], range.child(i), budget)) return false;
    if (!leaf) continue;
    budget -= std::ssize(forest_->unwrite(node.links[i]).data);
    forest_->write(node.links[i]);
  }
  budget -= std::max<std::int64_t>(link.size, std::ssize(node.data));
  if (was_written) forest_->write(link);
  if (!leaf || budget > 0) return true;
  root_.compacted = range.last() + 1;
  return false;
}

}  // namespace steward::records
