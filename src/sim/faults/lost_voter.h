// An ambush at a checkpoint vote. One peer lags, another is lost for good between its last commit
// and its checkpoint vote, and the others restart. The newest checkpoint then needs the vote of the
// lagging peer, which in turn needs the stable one. The peers are sites under wide PBFT, and the
// servers of each site under the Steward protocol.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "sim/world.h"

namespace steward::sim {

struct LostVoter {
  std::vector<ServerId> lagging;  // They are away from the start, and return.
  std::vector<ServerId> absent;   // They stay away, so that the others are a bare quorum.
  // Each group is lost when its first server reaches the checkpoint.
  std::vector<std::vector<ServerId>> voters;
  std::vector<ServerId> restarting;
  Sequence interval = 0;  // between checkpoints
  Sequence lag = 0;       // A peer that lacks so many batches needs a snapshot.
};

// Returns nullopt if the cluster's protocol has no such votes, or tolerates no fault.
std::optional<LostVoter> draw_lost_voter(const ClusterConfig& config, Random& random);

// Strikes a healthy cluster whose clients are asking, and then restarts the lagging servers.
// Returns the servers that stay down, or nullopt if the checkpoint is not reached within `bound`.
std::optional<std::set<ServerId>> lose_voter(World& world, const LostVoter& roles, Duration bound);

// Does that to a cluster at rest. Returns false, with a violation, if the remaining servers do not
// serve their clients or if the cluster does not come to rest again.
bool demand_stable_checkpoint(World& world, const LostVoter& roles, Duration bound);

}  // namespace steward::sim
