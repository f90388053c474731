// The records of a leaf. Its data holds them in order, each as
//   <position:8> <bytes of name> <name> <bytes of value> <value>
// but that a large value is cut into chunks, to which the leaf has links, in the same order.
// All sizes here are part of rules 4. A record with a tag has kTagged added to the bytes of its
// name, and <tag> before the name.
#pragma once

#include <span>

#include "steward/records.h"
#include "storage/records/node.h"

namespace steward::records {

inline constexpr std::size_t kMaxInlineBytes = 1 << 10;
inline constexpr std::size_t kChunkBytes = 8 << 10;
// A range with more than one record that weighs more is a branch. So a large value has its leaf to
// itself, and does not travel when a neighbour has changed.
inline constexpr std::size_t kMaxLeafWeight = 1 << 10;

inline constexpr std::uint64_t kTagged = 1 << 24;
static_assert(kTagged > Records::kMaxBytes);

inline std::size_t weight(const Node& leaf) {
  return leaf.data.size() + leaf.links.size() * kChunkBytes;
}

// Whether a LeafCursor can read it. Only a node that no correct server has made is otherwise.
bool is_leaf(const Node& node);

// Stands at one record of a leaf after the other. Valid until that is changed.
class LeafCursor {
 public:
  explicit LeafCursor(const Node& leaf) : leaf_(leaf) { next(); }

  bool at_end() const { return encoded_.empty(); }
  bool at_last() const { return offset_ + encoded_.size() == leaf_.data.size(); }
  void next();
  // To this record, or to the one that it would stand before; whether it is there.
  bool seek(RecordKey key);

  RecordKey key() const { return key_; }
  std::uint64_t tag() const { return tag_; }
  std::size_t length() const { return length_; }
  BytesView inline_value() const { return value_; }
  std::span<const Link> chunks() const { return {leaf_.links.data() + link_, links_}; }
  void copy_to(Node& other) const;

  // `leaf` is the one that is read. The cursor then stands between two records, for insert.
  void erase(Node& leaf);
  // The value is these full chunks, and then `rest`.
  void insert(Node& leaf, RecordKey key, std::uint64_t tag, std::vector<Link> chunks,
              BytesView rest) const;
  void set_tag(Node& leaf, std::uint64_t tag) const;  // the cursor is invalid afterwards

 private:
  const Node& leaf_;
  std::size_t offset_ = 0;
  BytesView encoded_;
  std::size_t link_ = 0;
  std::size_t links_ = 0;
  RecordKey key_;
  std::uint64_t tag_ = 0;
  std::size_t length_ = 0;
  BytesView value_;
};

}  // namespace steward::records
