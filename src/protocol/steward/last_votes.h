// The last vote of each site that this server has seen. A site that may have lost its state
// compares it with what it remembers (docs/protocols/state-loss.md#confirming-a-site). Not
// thread-safe.
#pragma once

#include <map>

#include "protocol/steward/history.h"

namespace steward::hierarchy {

// A site signs its votes in this order. A promise for a view has the sequence number 0.
struct Position {
  View view = 0;  // the global one
  Sequence sequence = 0;
  auto operator<=>(const Position&) const = default;
};

class LastVotes {
 public:
  // After a restart, only the votes in the history are known.
  void load(const History& history);
  void hear(const SiteWord& word);

  Position of(SiteId site) const;

 private:
  std::map<SiteId, Position> last_;
};

// A server with this history, in this global view, has signed no vote beyond the result.
Position last_possible_vote(const History& history, View view);

}  // namespace steward::hierarchy
