#include "service/data/tree_node.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/varint.h"

namespace steward::kv {
namespace {

void append_text(Bytes& out, const Text& text) {
  append_number(out, 2 * text.kept.size() + (text.record == 0 ? 0 : 1));
  if (text.record != 0) {
    append_number(out, text.length);
    append_number(out, text.record);
  }
  out += text.kept;
}

inline Text take_text(BytesView& in) {
  const std::uint64_t first = take_number(in);
  Text text{{}, first / 2};
  if (first % 2 == 1) {
    text.length = take_number(in);
    text.record = take_number(in);
  }
  text.kept = in.substr(0, first / 2);
  in.remove_prefix(text.kept.size());
  return text;
}

}  // namespace

TreeNode::TreeNode(Bytes encoded) : data_(std::move(encoded)) {
  STEWARD_CHECK(!data_.empty());
  starts_.reserve(std::min(data_.size(), kMaxCells) + 2);
  starts_.push_back(1);
  for (BytesView in = BytesView(data_).substr(1); !in.empty();) {
    take_cell(in);
    starts_.push_back(static_cast<std::uint32_t>(data_.size() - in.size()));
  }
}

Cell TreeNode::take_cell(BytesView& in) const {
  if (is_leaf()) return {take_text(in), take_text(in)};
  const std::uint64_t entries = take_number(in);
  const RecordNumber child = take_number(in);
  return {take_text(in), {}, child, entries};
}

Cell TreeNode::cell(std::size_t index) const {
  STEWARD_CHECK(index < cells());
  BytesView in = BytesView(data_).substr(starts_[index]);
  return take_cell(in);
}

std::uint64_t TreeNode::entries_in(std::size_t index) const {
  BytesView in = BytesView(data_).substr(starts_[index]);
  return is_leaf() ? 1 : take_number(in);
}

std::uint64_t TreeNode::entries_before(std::size_t index) const {
  if (is_leaf()) return index;
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < index; ++i) sum += entries_in(i);
  return sum;
}

std::size_t TreeNode::locate(std::uint64_t& rank) const {
  if (is_leaf()) return std::exchange(rank, 0);
  std::size_t index = 0;
  for (; index + 1 < cells(); ++index) {
    const std::uint64_t below = entries_in(index);
    if (rank < below) break;
    rank -= below;
  }
  return index;
}

void TreeNode::add_references(std::vector<RecordNumber>& records) const {
  for (std::size_t i = 0; i < cells(); ++i) {
    const Cell one = cell(i);
    for (const RecordNumber record : {one.key.record, one.value.record, one.child}) {
      if (record != 0) records.push_back(record);
    }
  }
}

// The bytes of one cell change, and the later cells move.
void TreeNode::splice(std::size_t index, BytesView encoded) {
  const std::uint32_t before = starts_[index + 1] - starts_[index];
  data_.replace(starts_[index], before, encoded);
  const std::uint32_t shift = static_cast<std::uint32_t>(encoded.size()) - before;
  for (std::size_t i = index + 1; i < starts_.size(); ++i) starts_[i] += shift;
}

void TreeNode::insert(std::size_t index, const Cell& cell) {
  STEWARD_CHECK(index <= cells());
  starts_.insert(starts_.begin() + static_cast<std::ptrdiff_t>(index), starts_[index]);
  replace(index, cell);
}

void TreeNode::replace(std::size_t index, const Cell& cell) {
  Bytes encoded;
  if (!is_leaf()) {
    append_number(encoded, cell.entries);
    append_number(encoded, cell.child);
  }
  append_text(encoded, cell.key);
  if (is_leaf()) append_text(encoded, cell.value);
  splice(index, encoded);
}

void TreeNode::set_key(std::size_t index, const Text& key) {
  Cell changed = cell(index);
  changed.key = key;
  replace(index, changed);
}

void TreeNode::set_entries(std::size_t index, std::uint64_t entries) {
  Cell changed = cell(index);
  changed.entries = entries;
  replace(index, changed);
}

void TreeNode::erase(std::size_t index, std::size_t count) {
  const std::uint32_t bytes = starts_[index + count] - starts_[index];
  data_.erase(starts_[index], bytes);
  const auto first = starts_.begin() + static_cast<std::ptrdiff_t>(index);
  starts_.erase(first, first + static_cast<std::ptrdiff_t>(count));
  for (std::size_t i = index; i < starts_.size(); ++i) starts_[i] -= bytes;
}

// A fifth stays free, for the key between two branches and so that no split follows at once.
bool TreeNode::has_room_for(const TreeNode& other) const {
  return data_.size() + other.data_.size() <= kMaxBytes * 4 / 5 &&
         cells() + other.cells() <= kMaxCells * 4 / 5;
}

TreeNode TreeNode::split_off_half() {
  std::size_t kept = 1;
  while (kept + 1 < cells() && starts_[kept] + starts_[kept + 1] < data_.size()) ++kept;
  TreeNode upper(data_[0] + data_.substr(starts_[kept]));
  erase(kept, cells() - kept);
  return upper;
}

void TreeNode::append(const TreeNode& other) { *this = TreeNode(data_ + other.data_.substr(1)); }

}  // namespace steward::kv
