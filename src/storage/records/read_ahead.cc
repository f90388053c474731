#include "storage/records/read_ahead.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::records {
namespace {

constexpr std::uint64_t kJobBytes = 256 << 10;
constexpr std::uint64_t kLeastNodeBytes = 1 << 10;  // A smaller node counts as this much.
// A pass is read in slices, each of which is one job for each tree.
constexpr std::uint64_t kSliceBytes = 32 << 10;
constexpr std::uint64_t kSlicesAhead = 64;

void read_within(storage::Tape& tape, const Link& link, Range range, const Wanted& wanted,
                 std::uint64_t& budget) {
  if (wanted.asker.has_left()) return;
  const std::uint64_t cost = std::max<std::uint64_t>(link.size, kLeastNodeBytes);
  if (!wanted.includes(link, range) || cost > budget) return;
  budget -= cost;
  Bytes stored(link.size, '\0');
  const auto node = tape.read(link.address, stored) ? decode_stored(stored, link) : std::nullopt;
  if (!node) return probe<"node read ahead is gone or damaged">();
  if (!node->is_branch() && !wanted.is_sweep) return probe<"leaf of a request read ahead">();
  for (std::size_t i = 0; i < node->links.size(); ++i) {
    read_within(tape, node->links[i], node->is_branch() ? range.child(i) : range, wanted, budget);
  }
}

}  // namespace

void read_wanted(storage::Tape& tape, const Link& link, Range range, const Wanted& wanted) {
  std::uint64_t budget = kJobBytes;
  read_within(tape, link, range, wanted, budget);
}

std::optional<Wanted> Lookahead::next(std::uint64_t cursor, std::uint64_t bytes,
                                      std::uint64_t horizon) {
  const std::uint64_t slices = bytes / kSliceBytes;
  const std::uint64_t most_ahead = std::min(kSlicesAhead, slices / 4);
  if (most_ahead == 0) return std::nullopt;
  const std::uint64_t width = Range().last() / slices;
  if ((next_ - cursor) / width > 2 * most_ahead) next_ = cursor;  // The pass has overtaken it.
  if ((next_ - cursor) / width >= most_ahead) return std::nullopt;
  // The horizon moves on while the pass approaches.
  Wanted slice{next_, next_ + std::min(width - 1, Range().last() - next_),
               horizon + 2 * most_ahead * kSliceBytes, true};
  next_ = slice.last + 1;
  return slice;
}

}  // namespace steward::records
