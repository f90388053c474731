// Sums up the keys of one walk in bounded memory. Two tallies show whether the source has lost or
// gained a key between their walks, other than by expiry. The sums detect accidents, not attacks.
#pragma once

#include <cstdint>
#include <map>

#include "cli/import/source.h"

namespace steward::cli::importing {

// Two deadlines that were computed from a time to live may differ by so much.
inline constexpr UnixMs kInexactDeadlineMs = 1000;

class Tally {
 public:
  explicit Tally(UnixMs start) : start_(start) {}

  void add(const Piece& piece);

  UnixMs start() const { return start_; }
  std::uint64_t keys() const { return keys_; }
  std::uint64_t bytes() const { return bytes_; }

  // Both have the same start. It may ignore the deadlines that follow `now` by less than 1/32 of
  // the time since the start. Of the keys with inexact deadlines, it checks only that this tally
  // has as many as `other` has unexpired ones.
  bool has_same_keys(const Tally& other, UnixMs now) const;

 private:
  UnixMs start_;
  std::uint64_t keys_ = 0;
  std::uint64_t bytes_ = 0;
  // The sums of the names' hashes, by their deadlines rounded down to one of 2,048 times.
  std::map<UnixMs, std::uint64_t> sums_;
  std::map<UnixMs, std::uint64_t> inexact_;  // The numbers of those keys, by the same times.
};

// Estimates what the piece counts towards maxmemory, and errs on the low side.
std::uint64_t stored_bytes_of(const Piece& piece);

}  // namespace steward::cli::importing
