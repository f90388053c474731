// The newest checkpoint for which each other server of a PBFT site has voted
// (docs/protocols/storage.md#state-transfer). Not thread-safe.
#pragma once

#include <map>
#include <optional>

#include "common/ids.h"
#include "common/quorum.h"
#include "wire/agreement.pb.h"

namespace steward::ordering {

class CheckpointVotes {
 public:
  explicit CheckpointVotes(Quorums quorums) : quorums_(quorums) {}

  // `peer` is another server, and has sent this vote itself.
  void note(ServerIndex peer, const wire::Checkpoint& vote);

  // Whether every other server has voted for this checkpoint or a later one.
  bool all_have_reached(Sequence sequence) const;
  // The newest checkpoint above `after` and up to `last` on which f+1 servers agree, so that a
  // correct server has that state. It has no proofs.
  std::optional<wire::StableCheckpoint> vouched_for(Sequence after, Sequence last) const;

 private:
  const Quorums quorums_;
  std::map<ServerIndex, wire::Checkpoint> newest_;
};

}  // namespace steward::ordering
