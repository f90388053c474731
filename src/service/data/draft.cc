#include "service/data/draft.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::kv {
namespace {

// Any two entries fit into one node.
constexpr std::size_t kLongestKeyInNode = 128;
constexpr std::size_t kLongestValueInNode = 256;
constexpr std::size_t kKeptOfLongKey = 32;

}  // namespace

void Draft::charge(std::uint64_t work) {
  const std::uint64_t allowed = std::min(work, allowance_);
  allowance_ -= allowed;
  work_.allowed += allowed;
  work_.budgeted += work - allowed;
}

Draft::Work Draft::run_aside(const std::function<void()>& extra) {
  const Work done = std::exchange(work_, {});
  const Work most = std::exchange(most_work_, {UINT64_MAX, UINT64_MAX});
  extra();
  most_work_ = most;
  return std::exchange(work_, done);
}

Draft::OpenNode& Draft::load(RecordNumber node) {
  if (const auto open = nodes_.find(node); open != nodes_.end()) return open->second;
  charge(kPricePerRead);
  Bytes encoded = store_.get(node);
  const std::size_t bytes = encoded.size();
  return nodes_.emplace(node, OpenNode{TreeNode(std::move(encoded)), bytes}).first->second;
}

TreeNode& Draft::edit(RecordNumber node) {
  OpenNode& open = load(node);
  if (!std::exchange(open.has_changed, true)) charge(kPricePerWrite);
  return open.node;
}

RecordNumber Draft::add(TreeNode node) {
  charge(kPricePerWrite);
  const RecordNumber record = 2 * ++records_made_;
  nodes_.emplace(record, OpenNode{std::move(node), 0, true});
  return record;
}

void Draft::remove(RecordNumber node) {
  edit(node);
  removed_bytes_ += nodes_.extract(node).mapped().stored_bytes;
  if (!is_new(node)) removed_.push_back(node);
}

Text Draft::add_key(BytesView key) {
  return key.size() > kLongestKeyInNode ? add_long(key, kKeptOfLongKey) : Text{key, key.size()};
}

Text Draft::add_value(BytesView value) {
  return value.size() > kLongestValueInNode ? add_long(value, 0) : Text{value, value.size()};
}

Text Draft::add_long(BytesView text, std::size_t kept) {
  probe<"long text stored outside its node">();
  charge(kPricePerWrite + kPricePerWrittenByte * text.size());
  const RecordNumber record = 2 * ++records_made_ + 1;
  texts_.emplace(record, text);
  return {text.substr(0, kept), text.size(), record};
}

BytesView Draft::whole(const Text& text) {
  if (text.record == 0) return text.kept;
  work_.budgeted += text.length;
  if (const auto known = texts_.find(text.record); known != texts_.end()) return known->second;
  charge(kPricePerRead);
  work_.budgeted += 3 * text.length;
  return texts_.emplace(text.record, store_.get(text.record)).first->second;
}

void Draft::remove(const Text& text) {
  if (text.record == 0) return;
  texts_.erase(text.record);
  if (is_new(text.record)) return;
  charge(kPricePerWrite);
  removed_.push_back(text.record);
  removed_bytes_ += text.length;
}

std::int64_t Draft::added_bytes() const {
  std::int64_t bytes = -static_cast<std::int64_t>(removed_bytes_);
  for (const auto& [record, open] : nodes_) {
    bytes += std::ssize(open.node.encoded()) - static_cast<std::int64_t>(open.stored_bytes);
  }
  for (const auto& [record, text] : texts_) bytes += is_new(record) ? std::ssize(text) : 0;
  return bytes;
}

void Draft::commit(NodeStore& store) const {
  for (const RecordNumber record : removed_) store.erase(record);
  for (const auto& [record, open] : nodes_) {
    if (open.has_changed) store.put(record, open.node.encoded());
  }
  for (const auto& [record, text] : texts_) {
    if (is_new(record)) store.put(record, text);
  }
  store.discard(garbage_);
  store.counters().records_made = records_made_;
}

}  // namespace steward::kv
