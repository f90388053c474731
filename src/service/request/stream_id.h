// The ID of an entry of a stream.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace steward::kv {

struct StreamId {
  std::uint64_t ms = 0;
  std::uint64_t sequence = 0;

  static constexpr StreamId highest() { return {UINT64_MAX, UINT64_MAX}; }
  // It accepts "MS-SEQUENCE", and "MS" for the ID with the given sequence number.
  static std::optional<StreamId> parse(BytesView text, std::uint64_t omitted_sequence = 0);
  Bytes text() const;

  // The stored form has 16 bytes, which compare as the IDs do.
  static constexpr std::size_t kBytes = 16;
  static StreamId stored_at(BytesView bytes, std::size_t offset);
  Bytes stored() const;

  std::optional<StreamId> next() const;
  std::optional<StreamId> previous() const;
  auto operator<=>(const StreamId&) const = default;
};

// Both ends are included.
struct IdRange {
  StreamId first = {};
  StreamId last = StreamId::highest();
};

}  // namespace steward::kv
