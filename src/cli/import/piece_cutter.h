// Cuts the keys of one walk into pieces, checks them against the store's limits, and hands them to
// the visitor. It drops everything after the visitor's first error.
#pragma once

#include <cstdint>
#include <optional>

#include "cli/import/source.h"

namespace steward::cli::importing {

// A piece ends once it reaches either size.
inline constexpr std::size_t kMembersPerPiece = 512;
inline constexpr std::size_t kBytesPerPiece = 64 << 10;

class PieceCutter {
 public:
  // Both outlive it.
  PieceCutter(const Walk& walk, Findings& findings) : walk_(walk), findings_(findings) {}

  void mark(std::uint64_t position) { position_ = position; }  // of the next key

  void begin(Key key);
  void add(Bytes word);
  void end();  // The last member is complete. A key without members yields no piece.

  const Status& status() const { return status_; }

 private:
  void object(Finding obstacle);
  void deliver();

  const Walk& walk_;
  Findings& findings_;
  Piece piece_;
  std::optional<std::uint64_t> position_;
  bool is_omitted_ = false;
  bool has_obstacle_ = false;
  Status status_;
};

}  // namespace steward::cli::importing
