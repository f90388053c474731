#include "storage/records/tree.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::records {
namespace {

using Use = Forest::Use;

// Changes are written as they go, so that a checkpoint has little left to do: the branches above
// this depth, which many changes share.
constexpr std::size_t kSpillBytes = 256 << 10;
constexpr unsigned kSpillDepth = 7;
// A node that was not in the cache will hardly change again soon. It brings the spill forward, so
// that it is written while the processor still has it cached.
constexpr std::size_t kUncachedWeight = 8;
// A large collection changes the same upper nodes with every write, and each spill would hash and
// write them again. If one in so many changes is of that kind, they wait for the checkpoint
// instead, unless they take this much memory.
constexpr std::size_t kChangesForEachRewrite = 4;
constexpr std::size_t kMostUnwrittenMemory = 8 << 20;

// A value with so many changed chunks is taken to be new, because comparing hashes a chunk twice.
constexpr unsigned kMostChangedChunks = 3;

bool leads_to(const Link& link, const Node& chunk) {
  if (link.unwritten) return link.unwritten->data == chunk.data;
  Bytes content;
  append_content(content, chunk);
  return content_digest(content) == link.digest;
}

bool belongs_in_a_leaf(const Node& leaf) {
  return weight(leaf) <= kMaxLeafWeight || LeafCursor(leaf).at_last();
}

}  // namespace

void Tree::Unwritten::add(std::size_t bytes) {
  weight += bytes;
  memory += bytes;
}

// One command often changes a record twice, as when it sets the value and then the tag.
void Tree::Unwritten::count_change(std::uint64_t position, bool is_rewrite) {
  if (std::exchange(last_position, position) == position) return;
  ++changes;
  if (is_rewrite) ++rewrites;
}

bool Tree::Unwritten::is_due() const {
  if (weight < kSpillBytes) return false;
  if (rewrites == 0 || rewrites * kChangesForEachRewrite < changes) return true;
  probe<"records that change often stay unwritten">();
  return memory >= kMostUnwrittenMemory;
}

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

std::shared_ptr<const Node> Tree::leaf_of(RecordKey key, Range& range) const {
  std::shared_ptr<const Node> node;
  for (const Link* link = &root_.link; !link->empty();) {
    node = forest_->read(*link, range, Use::kAgain);
    if (!node->is_branch()) return node;
    const unsigned i = range.child_of(key.position);
    link = &node->links[i];
    range = range.child(i);
  }
  return nullptr;
}

std::uint64_t Tree::tag(RecordKey key) const {
  Range range;
  const auto leaf = leaf_of(key, range);
  if (!leaf) return 0;
  LeafCursor record(*leaf);
  return record.seek(key) ? record.tag() : 0;
}

std::optional<std::size_t> Tree::length(RecordKey key) const {
  Range range;
  const auto leaf = leaf_of(key, range);
  if (!leaf) return std::nullopt;
  LeafCursor record(*leaf);
  return record.seek(key) ? std::optional(record.length()) : std::nullopt;
}

std::optional<Bytes> Tree::get(RecordKey key, std::size_t offset, std::size_t count) const {
  Range range;
  const auto leaf = leaf_of(key, range);
  if (!leaf) return std::nullopt;
  LeafCursor record(*leaf);
  if (!record.seek(key)) return std::nullopt;
  offset = std::min(offset, record.length());
  const std::size_t end = offset + std::min(count, record.length() - offset);
  if (record.chunks().empty()) return Bytes(record.inline_value().substr(offset, end - offset));
  Bytes value;
  value.reserve(end - offset);
  // All chunks but the last are full.
  for (std::size_t at = offset; at < end; at += kChunkBytes - at % kChunkBytes) {
    const auto chunk = forest_->read(record.chunks()[at / kChunkBytes], range, Use::kAgain);
    value.append(chunk->data, at % kChunkBytes, end - at);
  }
  return value;
}

bool Tree::scan(const Link& link, Range range, std::uint64_t from, const Visit& visit) const {
  if (link.empty() || range.last() < from) return true;
  const auto node =
      forest_->read(link, range, range.depth <= kSpillDepth ? Use::kAgain : Use::kOnce);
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

bool Tree::set_tag(RecordKey key, std::uint64_t tag) {
  if (!length(key)) return false;
  change({key, Change::kTag, {}, tag});
  return true;
}

Node& Tree::open(Link& link, Range range) {
  if (link.empty()) link = link_to({});
  const std::size_t opened = link.unwritten ? 0 : link.size;
  Node& node = forest_->unwrite(link, range);
  unwritten_.weight += link.hot ? opened : kUncachedWeight * opened;
  if (opened > 0) unwritten_.memory += node.memory();
  link.digested = false;
  link.hot = link.hot || forest_->cache_.admits();
  return node;
}

void Tree::change(const Change& what) {
  const std::uint64_t before = stored_bytes();
  const std::size_t memory = unwritten_.memory;
  change(root_.link, {}, what);
  if (stored_bytes() < before) forest_->erased_ += before - stored_bytes();
  if (stored_bytes() > before) unwritten_.add(stored_bytes() - before);
  forest_->changed_ += unwritten_.memory - memory;
  spill();
}

// True if the range above may have become a leaf by it.
bool Tree::change(Link& link, Range range, const Change& what) {
  const bool was_unwritten = link.unwritten != nullptr;
  Node& node = open(link, range);
  if (node.is_branch()) {
    const unsigned i = range.child_of(what.key.position);
    return change(node.links[i], range.child(i), what) && join(link, range);
  }
  unwritten_.count_change(what.key.position, was_unwritten);
  const std::size_t before = weight(node);
  change_leaf(node, range, what);
  const std::size_t after = weight(node);
  split(node, range);
  if (after == 0) link = {};
  return after < before;
}

void Tree::change_leaf(Node& leaf, Range range, const Change& what) {
  LeafCursor record(leaf);
  std::vector<Link> full;
  Bytes begun;
  BytesView added = what.value;
  std::uint64_t tag = 0;
  if (record.seek(what.key)) {
    if (what.kind == Change::kTag) return record.set_tag(leaf, what.tag);
    tag = record.tag();
    if (what.kind == Change::kAppend) {
      const auto chunks = record.chunks();
      std::ranges::copy(chunks.first(record.length() / kChunkBytes), std::back_inserter(full));
      begun = record.inline_value();
      if (full.size() < chunks.size())
        begun = forest_->read(chunks.back(), range, Use::kOnce)->data;
    } else {
      full = overwrite_chunks(record.chunks(), added);
    }
    --root_.records;
    root_.bytes -= what.key.name.size() + record.length();
    record.erase(leaf);
  }
  if (what.kind == Change::kErase) return;
  const BytesView rest = begun.empty() ? added : BytesView(begun += added);
  const std::size_t length = full.size() * kChunkBytes + rest.size();
  ++root_.records;
  root_.bytes += what.key.name.size() + length;
  if (length > kMaxInlineBytes) unwritten_.add(rest.size());
  record.insert(leaf, what.key, tag, std::move(full), rest);
}

// This takes the chunks that replace old ones off the front of `value`. A command that changes a
// part of a large value leaves the other chunks as they are, so those are not written again.
std::vector<Link> Tree::overwrite_chunks(std::span<const Link> old, BytesView& value) {
  std::vector<Link> chunks;
  if (!forest_->suspects_.empty()) return chunks;  // Writing a damaged chunk anew heals it.
  unsigned changed = 0;
  for (const Link& link : old) {
    if (value.size() < kChunkBytes || changed == kMostChangedChunks) break;
    Node chunk{Node::Kind::kChunk, {}, Bytes(value.substr(0, kChunkBytes))};
    value.remove_prefix(kChunkBytes);
    if (leads_to(link, chunk)) {
      probe<"unchanged chunk of a value is kept">();
      forest_->changed_ += kChunkBytes;  // The server is busy all the same.
      chunks.push_back(link);
    } else {
      ++changed;
      unwritten_.add(kChunkBytes);
      chunks.push_back(link_to(std::move(chunk)));
    }
  }
  return chunks;
}

void Tree::split(Node& leaf, Range range) {
  if (range.depth == kMaxDepth || belongs_in_a_leaf(leaf)) return;
  Node branch = Node::branch();
  for (LeafCursor record(leaf); !record.at_end(); record.next()) {
    const unsigned i = range.child_of(record.key().position);
    record.copy_to(open(branch.links[i], range.child(i)));
  }
  for (unsigned i = 0; i < kFanout; ++i) {
    if (!branch.links[i].empty()) split(*branch.links[i].unwritten, range.child(i));
  }
  leaf = std::move(branch);
  leaf.data.shrink_to_fit();
}

// What holds a branch is too much for a leaf.
bool Tree::join(Link& link, Range range) {
  Node joined;
  for (unsigned i = 0; i < kFanout; ++i) {
    const Link& child = link.unwritten->links[i];
    if (child.empty()) continue;
    const auto node = forest_->read(child, range.child(i), Use::kAgain);
    if (node->is_branch()) return false;
    for (LeafCursor record(*node); !record.at_end(); record.next()) record.copy_to(joined);
    if (!belongs_in_a_leaf(joined)) return false;
  }
  *link.unwritten = std::move(joined);
  return true;
}

Link& Tree::graft(Range range, std::size_t bytes) {
  spill();
  unwritten_.add(bytes);
  Link* link = &root_.link;
  for (unsigned depth = 0; depth < range.depth; ++depth) {
    const Range above = range.above(depth);
    link = &open(*link, above).links.at(above.child_of(range.first));
  }
  return *link;
}

// --- writing

const Root& Tree::write() {
  forest_->write(root_.link);
  forest_->flush();
  unwritten_ = {};
  return root_;
}

void Tree::spill() {
  if (!unwritten_.is_due()) return;
  spill(root_.link, 0);
  forest_->flush();
  unwritten_ = {};
}

void Tree::spill(Link& link, unsigned depth) {
  if (!link.unwritten || std::exchange(link.spilled, true)) return;
  if (depth == kSpillDepth || !link.unwritten->is_branch()) return forest_->write(link);
  for (Link& below : link.unwritten->links) spill(below, depth + 1);
}

}  // namespace steward::records
