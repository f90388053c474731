// The pieces that an interrupted attempt at a snapshot has fetched. The next attempt copies a newer
// state, and takes from here what has not changed. It keeps 16 bytes in memory for each piece.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <fstream>
#include <istream>
#include <string>
#include <utility>
#include <vector>

#include "server/state/backup/snapshot_walk.h"

namespace steward::cli {

// False at the end of the file, and if the piece is cut off or larger than any.
bool read_piece(std::istream& file, Bytes& piece);

class EarlierPieces {
 public:
  // `path` holds the beginning of the state with this digest, and may be removed afterwards. It
  // replaces the pieces that are held if it has at least as many.
  void keep(const std::string& path, const crypto::Digest& digest);
  // Gives the walk its next piece. False if that is not here.
  bool advance(state::SnapshotWalk& walk);

 private:
  std::ifstream file_;
  // The beginning of each piece's digest, with its offset, sorted. The walk checks the whole
  // digest.
  std::vector<std::pair<std::uint64_t, std::streamoff>> offsets_;
};

}  // namespace steward::cli
