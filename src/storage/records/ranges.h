// Ranges of snapshots as they are asked for and given.
//   place     <number of the tree:1> <first position:8> <depth:1>
//   request   (<place> <whole:1>)...
//   answer    (<place> <content> <chunks>)...; both framed, and so is each chunk's content
// A node of an answer comes after the one above it, and the first is one that was asked for.
#pragma once

#include <functional>

#include "common/byte_reader.h"
#include "storage/records/forest.h"

namespace steward::records {

struct Place {
  std::uint8_t tree = 0;
  Range range;

  Place child(unsigned index) const { return {tree, range.child(index)}; }
  auto operator<=>(const Place&) const = default;
};

void append_place(Bytes& out, Place place);
Place read_place(ByteReader& in);  // fails `in` where there is no such range

// The node of each range, and all below those that are wanted whole; ends with the node beyond
// `max_bytes`, or where the request makes no sense. `tree` gives null for a number that has none.
// Ranges that are damaged or missing are left out, but count as work, so the answer may be empty.
Bytes give_ranges(BytesView request, const std::function<Pin(std::uint8_t)>& tree,
                  std::size_t max_bytes);

}  // namespace steward::records
