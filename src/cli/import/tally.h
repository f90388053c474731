// Sums up the keys of one walk in bounded memory. Two tallies show whether the source has lost or
// gained a key between their walks, other than by expiry. The sums detect accidents, not attacks.
#pragma once

#include <cstdint>
#include <map>

#include "cli/import/source.h"

namespace steward::cli::importing {

class Tally {
 public:
  explicit Tally(UnixMs start) : start_(start) {}

  void add(const Piece& piece);

  UnixMs start() const { return start_; }
  std::uint64_t keys() const { return keys_; }
  std::uint64_t bytes() const { return bytes_; }

  // Both have the same start. It ignores inexact deadlines, and may ignore those that follow `now`
  // by less than 1/32 of the time since the start.
  bool has_same_keys(const Tally& other, UnixMs now) const;

 private:
  UnixMs start_;
  std::uint64_t keys_ = 0;
  std::uint64_t bytes_ = 0;
  // The sums of the names' hashes, by their deadlines rounded down to one of 2,048 times.
  std::map<UnixMs, std::uint64_t> sums_;
};

// Estimates what the piece counts towards maxmemory, and errs on the low side.
std::uint64_t stored_bytes_of(const Piece& piece);

}  // namespace steward::cli::importing
