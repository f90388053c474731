// A site wishes for a checkpoint that it has been shown, so its wish arrives at least a round trip
// after that was taken. If the source takes more checkpoints in that time than it keeps, every wish
// comes too late (docs/protocols/catch-up.md#fetching-once). RecentStates names the further states
// that a source keeps once this has happened. It is not thread-safe.
#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"
#include "common/time.h"
#include "server/state/page_set.h"

namespace steward::state {

class RecentStates {
 public:
  // A backlog with a gap turns to a checkpoint that it was shown some seconds ago.
  static constexpr Duration kLongest{20'000'000};
  // These limit what a Byzantine site can make a source keep. The bytes are those of pages.
  static constexpr std::size_t kMostStates = 256;
  static constexpr std::uint64_t kMostBytes = 64 << 20;

  void start() { is_active_ = true; }
  void stop() { *this = {}; }
  // The state `pages` at `sequence` is followed by `next`. This does nothing before start().
  void add(Sequence sequence, const Pages& pages, const Pages& next, Duration now);
  // Drops the oldest states until the limits hold.
  void trim(Duration now);
  bool contains(Sequence sequence) const { return states_.contains(sequence); }

 private:
  struct State {
    Duration until{0};
    std::uint64_t bytes = 0;  // that the next state does not share
  };

  bool is_active_ = false;
  std::map<Sequence, State> states_;
  std::uint64_t bytes_ = 0;
};

}  // namespace steward::state
