// The bounds of one enumeration of agreement cores, and the cases that it can be asked to reach.
#pragma once

#include <optional>

#include "protocol/agreement/core.h"

namespace steward::schedules {

// Each bit allows some kinds of fault. docs/verification.md describes them.
enum CoreFaults : unsigned {
  kLossyRounds = 1U << 0U,
  kCommonRestarts = 1U << 1U,
  kSingleRestarts = 1U << 2U,
  kBadTiming = 1U << 3U,
  kLongCuts = 1U << 4U,
  kLostDisk = 1U << 5U,
};

struct CoreBounds {
  agreement::Protocol protocol = agreement::Protocol::kPbft;
  // Two cores share this identity, and so act as one Byzantine peer that contradicts itself.
  std::optional<agreement::PeerId> two_faced = std::nullopt;
  View views = 2;
  Sequence sequences = 1;
  std::uint32_t window = 1;
  std::uint32_t checkpoint_interval = 128;
  // If this is false, every Status is lost. If it is true, the group must also recover from each
  // state in which no message is in flight.
  bool retransmits = false;
  // The cores have the options that they have among sites. This needs `retransmits`.
  bool among_sites = false;
  // The cores have the newest cluster version, under which nobody may stay alone in a later view.
  // This needs `retransmits`. Otherwise a peer may leave alone, which allows more schedules.
  bool leaves_jointly = false;
  // The PBFT cores reserve sequence numbers, and release them at a restart that loses no power.
  bool reserves = false;
  unsigned kinds = kLossyRounds | kCommonRestarts;
  unsigned faults = 1;

  bool is_pbft() const { return protocol == agreement::Protocol::kPbft; }
  unsigned identities() const { return is_pbft() ? 4 : 3; }
  // Each core has a place. The second face of a peer has the last one.
  unsigned places() const { return identities() + (two_faced ? 1 : 0); }
  agreement::PeerId identity(unsigned place) const {
    return place < identities() ? place : *two_faced;
  }
  bool is_correct(unsigned place) const { return identity(place) != two_faced; }
};

enum CorePremise : unsigned {
  kDecisionInLastView = 1U << 0U,
  kBatchCarriedOver = 1U << 1U,
  kGapFilled = 1U << 2U,
  kConflictingVotes = 1U << 3U,
  kRestartAfterVote = 1U << 4U,
  kRestartFromCheckpoint = 1U << 5U,
  kViewChangeWithCheckpoint = 1U << 6U,
  kSlotsDiscarded = 1U << 7U,
  kSnapshotInstalled = 1U << 8U,
  kBatchRetransmitted = 1U << 9U,
  kRecovery = 1U << 10U,
  kVoteAfterLostDisk = 1U << 11U,
  kVoteForgotten = 1U << 12U,
};

}  // namespace steward::schedules
