// Reads and compares the records of incarnations (wire::Life). Pure and thread-safe.
#pragma once

#include <algorithm>

#include "common/ids.h"
#include "wire/envelope.pb.h"

namespace steward::ordering {

// A server has promised nothing in a higher view, nor for a higher sequence number.
struct Reach {
  View view = 0;
  Sequence sequence = 0;

  bool covers(const Reach& other) const { return other.view <= view && other.sequence <= sequence; }
};

// How far a peer may have promised is not known here, or not any more.
inline constexpr Reach kUnknownReach{~0ULL, ~0ULL};

inline Reach farthest(const Reach& a, const Reach& b) {
  return {std::max(a.view, b.view), std::max(a.sequence, b.sequence)};
}

inline Reach reach_in(const wire::Life& life) { return {life.view_reach(), life.sequence_reach()}; }

inline void set_reach(const Reach& reach, wire::Life& life) {
  life.set_view_reach(reach.view);
  life.set_sequence_reach(reach.sequence);
}

// The lineage to which this incarnation belongs. An older program named none.
inline std::uint64_t line_of(const wire::Life& life) {
  return life.line() != 0 ? life.line() : life.nonce();
}

}  // namespace steward::ordering
