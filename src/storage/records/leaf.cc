#include "storage/records/leaf.h"

#include <boost/endian/conversion.hpp>
#include <utility>

#include "common/check.h"

namespace steward::records {
namespace {

// A leaf has the digest of one that a correct server made.
BytesView take_bytes(BytesView& in, std::size_t bytes) {
  STEWARD_CHECK(bytes <= in.size());
  const BytesView taken = in.substr(0, bytes);
  in.remove_prefix(bytes);
  return taken;
}

Bytes head_of_record(RecordKey key, std::uint64_t tag) {
  Bytes head;
  append_u64(head, key.position);
  append_number(head, key.name.size() + (tag == 0 ? 0 : kTagged));
  if (tag != 0) append_number(head, tag);
  return head;
}

}  // namespace

bool is_leaf(const Node& node) {
  std::size_t links = 0;
  for (BytesView in = node.data; !in.empty();) {
    const auto skip = [&in](std::uint64_t bytes) {
      if (bytes > in.size()) return false;
      in.remove_prefix(bytes);
      return true;
    };
    if (!skip(sizeof(RecordKey::position))) return false;
    const std::uint64_t name_bytes = take_number(in);
    if (name_bytes >= kTagged) take_number(in);
    if (!skip(name_bytes % kTagged)) return false;
    const std::uint64_t length = take_number(in);
    if (length > Records::kMaxBytes || !skip(length > kMaxInlineBytes ? 0 : length)) return false;
    if (length > kMaxInlineBytes) links += (length + kChunkBytes - 1) / kChunkBytes;
  }
  return node.kind == Node::Kind::kLeaf && links == node.links.size();
}

void LeafCursor::next() {
  offset_ += encoded_.size();
  link_ += std::exchange(links_, 0);
  BytesView in = encoded_ = BytesView(leaf_.data).substr(offset_);
  if (in.empty()) return;
  key_.position = boost::endian::load_big_u64(
      reinterpret_cast<const unsigned char*>(take_bytes(in, sizeof key_.position).data()));
  const std::uint64_t name_bytes = take_number(in);
  tag_ = name_bytes < kTagged ? 0 : take_number(in);
  key_.name = take_bytes(in, name_bytes % kTagged);
  length_ = take_number(in);
  if (length_ > kMaxInlineBytes) links_ = (length_ + kChunkBytes - 1) / kChunkBytes;
  STEWARD_CHECK(link_ + links_ <= leaf_.links.size());
  value_ = take_bytes(in, links_ == 0 ? length_ : 0);
  encoded_.remove_suffix(in.size());
}

bool LeafCursor::seek(RecordKey key) {
  while (!at_end() && key_ < key) next();
  return !at_end() && key_ == key;
}

void LeafCursor::copy_to(Node& other) const {
  other.data += encoded_;
  for (const Link& chunk : chunks()) other.links.push_back(chunk);
}

void LeafCursor::erase(Node& leaf) {
  leaf.data.erase(offset_, std::exchange(encoded_, {}).size());
  const auto first = leaf.links.begin() + static_cast<std::ptrdiff_t>(link_);
  leaf.links.erase(first, first + static_cast<std::ptrdiff_t>(std::exchange(links_, 0)));
}

void LeafCursor::set_tag(Node& leaf, std::uint64_t tag) const {
  const auto head_bytes = static_cast<std::size_t>(key_.name.data() - encoded_.data());
  leaf.data.replace(offset_, head_bytes, head_of_record(key_, tag));
}

void LeafCursor::insert(Node& leaf, RecordKey key, std::uint64_t tag, std::vector<Link> chunks,
                        BytesView rest) const {
  const std::size_t length = chunks.size() * kChunkBytes + rest.size();
  STEWARD_CHECK(key.name.size() + length <= Records::kMaxBytes);
  Bytes record = head_of_record(key, tag);
  record += key.name;
  append_number(record, length);
  if (length <= kMaxInlineBytes) record += std::exchange(rest, {});
  for (std::size_t at = 0; at < rest.size(); at += kChunkBytes) {
    chunks.push_back(link_to({Node::Kind::kChunk, {}, Bytes(rest.substr(at, kChunkBytes))}));
  }
  leaf.data.insert(offset_, record);
  leaf.links.insert(leaf.links.begin() + static_cast<std::ptrdiff_t>(link_), chunks.begin(),
                    chunks.end());
}

}  // namespace steward::records
