// What trees of records are made of (docs/protocols/storage.md#records), and how it is encoded:
//   content  <kind:1> <number of links> <digest:32>... <data>; what is digested, and travels
//   stored   <bytes of content> <content> (<distance> <size> <age>)...; where its links lead here
// The kind of a branch is below 16 and has a bit for each child, in place of their number. Numbers
// have 7 bits to a byte.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/varint.h"
#include "crypto/sha256.h"

namespace steward::records {

inline constexpr unsigned kFanout = 4;
inline constexpr unsigned kMaxDepth = 32;
inline constexpr std::uint64_t kGrain = 64 << 10;  // of Link::oldest

// The positions that a node stands for: those that begin with the 2 × depth bits of `first`.
struct Range {
  std::uint64_t first = 0;
  unsigned depth = 0;

  std::uint64_t last() const { return depth == kMaxDepth ? first : first | ~0ULL >> 2 * depth; }
  unsigned child_of(std::uint64_t position) const { return (position >> shift()) % kFanout; }
  Range child(std::uint64_t index) const { return {first | index << shift(), depth + 1}; }
  // The range at that depth which holds this one.
  Range above(unsigned at) const { return {first & ~Range{0, at}.last(), at}; }
  unsigned shift() const { return depth < kMaxDepth ? 62 - 2 * depth : 0; }
  auto operator<=>(const Range&) const = default;
};

struct Node;

// Leads to a node on the tape, to one that has yet to be written, or nowhere.
struct Link {
  crypto::Digest digest;
  std::uint64_t address = 0;
  std::uint64_t oldest = 0;  // neither it nor anything below it lies before this address
  std::uint32_t size = 0;
  bool digested = false;  // `digest` holds; also of an unwritten one that only moves
  bool hot = false;       // unwritten, and worth a place in the cache
  bool spilled = false;   // unwritten, and nothing has changed below since Tree::spill was here
  std::shared_ptr<Node> unwritten;  // shared by copies of a tree until one changes it

  bool empty() const { return !digested && !unwritten; }
};

struct Node {
  enum class Kind : std::uint8_t { kBranch = 0, kLeaf = 16, kChunk = 17 };

  Kind kind = Kind::kLeaf;
  std::vector<Link> links;  // of a branch: kFanout; of a leaf: the chunks of its large values
  Bytes data;               // of a leaf: leaf.h; of a chunk: part of a value

  static Node branch() { return {Kind::kBranch, std::vector<Link>(kFanout), {}}; }
  bool is_branch() const { return kind == Kind::kBranch; }
  std::size_t memory() const {
    return sizeof(Node) + links.capacity() * sizeof(Link) + data.capacity();
  }
};

Link link_to(Node node);

// The links of `node` are digested, and for append_stored written, before `address`.
void append_content(Bytes& out, const Node& node);
void append_stored(Bytes& out, BytesView content, const Node& node, std::uint64_t address);
crypto::Digest content_digest(BytesView content);

// nullopt: not what has this digest, or what `link` led to.
std::optional<Node> decode_content(BytesView content, const crypto::Digest& digest);
std::optional<Node> decode_stored(BytesView stored, const Link& link);

}  // namespace steward::records
