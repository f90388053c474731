#include "server/state/transfer/sharing.h"

#include <algorithm>

#include "common/probe.h"
#include "common/split_mix.h"

namespace steward::state {

// A second hash rotates the servers after the owner, so a failed owner's units spread evenly.
std::uint32_t Sharing::rank_of(ServerIndex server, std::optional<std::uint64_t> unit) const {
  if (!unit || server >= sharers_) return 0;
  const std::uint64_t hash = split_mix(*unit);
  const std::uint64_t distance = (server + hash % sharers_) % sharers_;
  if (distance == 0) return 0;
  return static_cast<std::uint32_t>(1 + (distance + (hash >> 32)) % (sharers_ - 1));
}

std::uint32_t Sharing::lowest_rank(const PartialSnapshot& state, ServerIndex server) const {
  std::uint32_t lowest = sharers_;
  state.visit(false, 0, [&](const PartialSnapshot::Piece& piece) {
    lowest = std::min(lowest, rank_of(server, piece.unit));
    return lowest > 0;
  });
  return lowest;
}

PartialSnapshot::Part Sharing::for_other_site(const PartialSnapshot& state, std::uint64_t bytes) {
  PartialSnapshot::Part part{state.step(), bytes};
  bool is_full = false;
  for (std::uint32_t rank = 0; rank < sharers_ && !is_full; ++rank) {
    const bool is_due = rank <= rank_ || is_alone();
    if (!is_due && unshared_left_ == 0) break;
    state.visit(rank % 2 == 1, bytes, [&](const PartialSnapshot::Piece& piece) {
      if (!piece.is_free || rank_of(self_, piece.unit) != rank) return true;
      is_full = part.is_full() || (!part.empty() && part.bytes + piece.bytes / 2 > bytes) ||
                (!is_due && piece.bytes > unshared_left_);
      if (is_full) return false;
      part.add(piece);
      unshared_left_ -= std::min(unshared_left_, piece.bytes);
      return true;
    });
  }
  return part;
}

PartialSnapshot::Part Sharing::for_peer(const PartialSnapshot& state, ServerIndex peer) const {
  PartialSnapshot::Part part{state.step()};
  const std::uint32_t rank = lowest_rank(state, peer);
  state.visit(rank % 2 == 1, part.whole_bytes, [&](const PartialSnapshot::Piece& piece) {
    if (rank_of(peer, piece.unit) == rank) part.add(piece);
    return !part.is_full();
  });
  return part;
}

// Pages may be much larger than their estimates. Ranges are exempt, because a source fills a short
// answer with further branches.
void Sharing::on_taken_from_other_site(const PartialSnapshot::Part& part, std::uint64_t bytes) {
  if (part.step == PartialSnapshot::Step::kRanges && bytes < kUnsharedBytes) return;
  if (bytes > part.bytes) unshared_left_ -= std::min(unshared_left_, bytes - part.bytes);
}

void Sharing::on_taken_from_peer(std::uint64_t bytes) {
  has_been_helped_ = true;
  peer_bytes_ += bytes;
}

// The second rank never waits longer, so an owner gains nothing by giving a little at a time. The
// third would work in the owner's direction, and repeat its requests if only one large unit is
// left.
bool Sharing::on_tick(const PartialSnapshot& state, std::uint32_t wait_ticks,
                      std::uint64_t busy_bytes) {
  const std::uint32_t lowest = lowest_rank(state, self_);
  rank_ = std::min(rank_, lowest);
  const bool waits = lowest > rank_ && !is_alone();
  if (!waits || (rank_ > 0 && peer_bytes_ >= busy_bytes)) {
    waited_ticks_ = 0;
    peer_bytes_ = 0;
  } else if (++waited_ticks_ >= wait_ticks) {
    probe<"server takes over a peer's share of a state transfer">();
    ++rank_;
    has_waited_ = true;
    waited_ticks_ = 0;
    peer_bytes_ = 0;
  }
  return waits;
}

}  // namespace steward::state
