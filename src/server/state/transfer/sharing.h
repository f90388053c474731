// Divides a fetch from other sites among the servers of the fetching site, so that each piece
// crosses the wide area once (docs/protocols/catch-up.md#fetching-once).
//
// A hash gives each server a *rank* for each unit of the snapshot, and the server of rank 0 is its
// owner. A server asks other sites for the units that it owns, and its peers for what they should
// have fetched. When none of its own is left it waits a little, and then goes on to its next rank.
// It works through odd ranks backwards, so that it meets a slow owner only once. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "server/state/transfer/partial_snapshot.h"

namespace steward::state {

class Sharing {
 public:
  // At the start a server fetches so much whoever owns it, so that a small difference costs no
  // wait.
  static constexpr std::uint64_t kUnsharedBytes = 64 << 10;

  // The servers with numbers below `sharers` divide the work. Any other has rank 0 for every unit.
  Sharing(ServerIndex self, std::uint32_t sharers) : self_(self), sharers_(sharers) {}

  std::uint32_t rank_of(ServerIndex server, std::optional<std::uint64_t> unit) const;

  void reset() { *this = Sharing(self_, sharers_); }  // for a new snapshot

  // Free pieces of about `bytes` in all. The part is empty if this server has none to fetch now.
  PartialSnapshot::Part for_other_site(const PartialSnapshot& state, std::uint64_t bytes);
  // The missing pieces that this peer fetches first, whether or not they are reserved.
  PartialSnapshot::Part for_peer(const PartialSnapshot& state, ServerIndex peer) const;

  void on_taken_from_other_site(const PartialSnapshot::Part& part, std::uint64_t bytes);
  void on_taken_from_peer(std::uint64_t bytes);

  // Returns whether this server only waits for its peers. It moves to its next rank after
  // `wait_ticks`. From the third rank on, each `busy_bytes` from the peers restart that wait.
  bool on_tick(const PartialSnapshot& state, std::uint32_t wait_ticks, std::uint64_t busy_bytes);

 private:
  std::uint32_t lowest_rank(const PartialSnapshot& state, ServerIndex server) const;
  // It has waited once, and no peer has given it anything: they do not fetch this snapshot.
  bool is_alone() const { return has_waited_ && !has_been_helped_; }

  ServerIndex self_;
  std::uint32_t sharers_;
  std::uint32_t rank_ = 0;  // It asks other sites for the units up to this rank.
  std::uint64_t unshared_left_ = kUnsharedBytes;
  std::uint32_t waited_ticks_ = 0;
  std::uint64_t peer_bytes_ = 0;  // during this wait
  bool has_waited_ = false;
  bool has_been_helped_ = false;
};

}  // namespace steward::state
