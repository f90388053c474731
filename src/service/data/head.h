// The value of a collection's key. It is the root of the tree, with a prefix in a sorted set that
// has stale names (docs/protocols/collections.md#removing-a-range):
//   head   <root>, or <0xff> <stale names> <cursor of the sweep> <root>
// A root begins with its level, which is never 0xff.
#pragma once

#include <cstdint>

#include "common/varint.h"
#include "service/data/tree_node.h"

namespace steward::kv {

// The entries by name whose entries by score are gone.
struct StaleNames {
  std::uint64_t count = 0;
  std::uint64_t cursor = 0;  // The next sweep begins here.
};

struct Head {
  static constexpr char kHasStaleNames = '\xff';

  // No bytes stand for a new collection.
  static Head decode(BytesView encoded) {
    StaleNames stale;
    if (encoded.starts_with(kHasStaleNames)) {
      encoded.remove_prefix(1);
      stale = {take_number(encoded), take_number(encoded)};
    }
    return {encoded.empty() ? TreeNode() : TreeNode(Bytes(encoded)), stale};
  }

  static Bytes encode(const TreeNode& root, StaleNames stale) {
    if (stale.count == 0) return root.encoded();
    Bytes encoded(1, kHasStaleNames);
    append_number(encoded, stale.count);
    append_number(encoded, stale.cursor);
    return encoded + root.encoded();
  }

  TreeNode root;
  StaleNames stale;
};

}  // namespace steward::kv
