#include "cli/import/tally.h"

#include <algorithm>
#include <bit>

#include "service/request/key_hash.h"

namespace steward::cli::importing {
namespace {

constexpr unsigned kKeptBitsOfDeadline = 6;
// These follow the layout in docs/protocols/collections.md.
constexpr std::uint64_t kBytesPerEntry = 2;
constexpr std::uint64_t kBytesPerNamedEntry = kBytesPerEntry + 6;
constexpr std::uint64_t kBytesPerScoredMember = kBytesPerNamedEntry + kBytesPerEntry + 17;

std::uint64_t count_after(const std::map<UnixMs, std::uint64_t>& counts, UnixMs time) {
  std::uint64_t sum = 0;
  for (auto one = counts.upper_bound(time); one != counts.end(); ++one) sum += one->second;
  return sum;
}

}  // namespace

void Tally::add(const Piece& piece) {
  bytes_ += stored_bytes_of(piece);
  if (!piece.is_last) return;
  ++keys_;
  const Key& key = piece.key;
  if (key.has_expired(start_)) return;
  const UnixMs life = (key.deadline == 0 ? UINT64_MAX : key.deadline) - start_;
  const auto dropped = std::bit_width(life >> kKeptBitsOfDeadline);
  const UnixMs rounded = start_ + (life >> dropped << dropped);
  if (key.is_deadline_exact) {
    sums_[rounded] += kv::hash_of({}, key.name);
  } else {
    ++inexact_[rounded];
  }
}

bool Tally::has_same_keys(const Tally& other, UnixMs now) const {
  if (count_after(inexact_, 0) < count_after(other.inexact_, now + kInexactDeadlineMs))
    return false;
  return std::equal(sums_.upper_bound(now), sums_.end(), other.sums_.upper_bound(now),
                    other.sums_.end());
}

std::uint64_t stored_bytes_of(const Piece& piece) {
  const Key& key = piece.key;
  std::uint64_t bytes = piece.rank == 0 ? key.name.size() : 0;
  if (key.is_string()) return bytes + key.size;
  if (key.type != kv::KeyType::kSortedSet) {
    const auto each = key.type == kv::KeyType::kList ? kBytesPerEntry : kBytesPerNamedEntry;
    return bytes + piece.bytes + each * piece.members();
  }
  for (std::size_t i = 0; i < piece.words.size(); i += 2) {
    bytes += 2 * piece.words[i].size() + kBytesPerScoredMember;
  }
  return bytes;
}

}  // namespace steward::cli::importing
