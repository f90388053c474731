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

// Most guesses at what is asked for next miss, so across the wide area only a very short answer is
// filled with them.
enum class Guess { kFreely, kSparingly };

// The node of each range, and all below those that are wanted whole; ends with the node beyond
// `max_bytes`, or where the request makes no sense. `tree` gives null for a number that has none.
// Ranges that are damaged or missing are left out, but count as work, so the answer may be empty.
Bytes give_ranges(BytesView request, const std::function<Pin(std::uint8_t)>& tree,
                  std::size_t max_bytes, Guess guess = Guess::kFreely);

// What a tree that is being fetched has of a range: all of it, only its branch, or nothing.
struct Held {
  Link link;
  BytesView branch;          // its content
  bool was_in_vain = false;  // The tree was searched, and the range is damaged or does not exist.
};
// The same from such a tree. It is no work to find that a range has yet to come. The answer
// ends at a range that is searched for in vain, because its bytes would not pay for that work.
Bytes give_held_ranges(BytesView request, Forest& forest, const std::function<Held(Place)>& find,
                       std::size_t max_bytes);

}  // namespace steward::records
