#include "cli/snapshot/earlier_pieces.h"

#include <algorithm>

#include "wire/limits.h"

namespace steward::cli {
namespace {

std::uint64_t slot_of_next_piece(const state::SnapshotWalk& walk) {
  return read_u64(walk.next_digest().view(), 0);
}

}  // namespace

bool read_piece(std::istream& file, Bytes& piece) {
  piece.resize(sizeof(std::uint32_t));
  if (!file.read(piece.data(), std::ssize(piece))) return false;
  const std::uint32_t size = read_u32(piece, 0);
  if (size > limits::kMaxFrameBytes) return false;
  piece.resize(size);
  return !file.read(piece.data(), std::ssize(piece)).fail();
}

void EarlierPieces::keep(const std::string& path, const crypto::Digest& digest) {
  std::ifstream file(path, std::ios::binary);
  decltype(offsets_) offsets;
  state::SnapshotWalk walk(digest, {});
  Bytes piece;
  for (std::streamoff offset = 0; !walk.is_complete() && read_piece(file, piece);) {
    const std::uint64_t slot = slot_of_next_piece(walk);
    if (!walk.take(piece)) break;
    offsets.emplace_back(slot, offset);
    offset += static_cast<std::streamoff>(sizeof(std::uint32_t) + piece.size());
  }
  if (offsets.size() < offsets_.size()) return;
  std::ranges::sort(offsets);
  offsets_ = std::move(offsets);
  file_ = std::move(file);
}

bool EarlierPieces::advance(state::SnapshotWalk& walk) {
  const std::uint64_t slot = slot_of_next_piece(walk);
  const auto found = std::ranges::lower_bound(offsets_, std::pair(slot, std::streamoff{0}));
  if (found == offsets_.end() || found->first != slot) return false;
  file_.clear();
  file_.seekg(found->second);
  Bytes piece;
  return read_piece(file_, piece) && walk.take(piece);
}

}  // namespace steward::cli
