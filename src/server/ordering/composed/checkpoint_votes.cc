#include "server/ordering/composed/checkpoint_votes.h"

#include <algorithm>
#include <ranges>

#include "crypto/sha256.h"

namespace steward::ordering {

void CheckpointVotes::note(ServerIndex peer, const wire::Checkpoint& vote) {
  wire::Checkpoint& known = newest_[peer];
  if (vote.sequence() <= known.sequence() || !crypto::Digest::from(vote.digest())) return;
  known.set_sequence(vote.sequence());
  known.set_digest(vote.digest());
}

bool CheckpointVotes::all_have_reached(Sequence sequence) const {
  const auto has_reached = [&](const wire::Checkpoint& vote) {
    return vote.sequence() >= sequence;
  };
  return std::ranges::count_if(std::views::values(newest_), has_reached) + 1 >= quorums_.peers;
}

std::optional<wire::StableCheckpoint> CheckpointVotes::vouched_for(Sequence after,
                                                                   Sequence last) const {
  std::optional<wire::StableCheckpoint> found;
  for (const wire::Checkpoint& vote : std::views::values(newest_)) {
    const auto agrees = [&vote](const wire::Checkpoint& other) {
      return other.sequence() == vote.sequence() && other.digest() == vote.digest();
    };
    if (vote.sequence() <= after || vote.sequence() > last ||
        std::ranges::count_if(std::views::values(newest_), agrees) < quorums_.one_correct()) {
      continue;
    }
    after = vote.sequence();
    found.emplace().set_sequence(vote.sequence());
    found->set_digest(vote.digest());
  }
  return found;
}

}  // namespace steward::ordering
