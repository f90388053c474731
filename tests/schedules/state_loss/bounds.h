// The size of one search over lost and copied disks.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "common/quorum.h"
#include "packing.h"

namespace steward::schedules::state_loss {

inline constexpr unsigned kMostMembers = 6;
inline constexpr unsigned kMostSites = 3;
inline constexpr unsigned kMostEpochs = 4;  // This includes that of a last readmission.

// A wrong rule, which the host of the product's parts follows instead of the right one.
enum class Mistake : std::uint8_t {
  kNone,
  kConfirmationOutlastsEpoch,
  kEmptyStoreIsConfirmed,  // Its peers confirm it like any other store, and it does not recover.
  kOneWitnessFewer,
  kFoundingOnlyCollects,  // The tickets of unused stores are enough, without their signatures.
  kQuorumFounds,
  kTimeoutConfirms,
  kTokenConfirms,            // A link that lists a store confirms every run on it.
  kRecoveringServerVouches,  // It tells another site that it knows of no vote of that site.
};

// A loss that no protocol can detect (docs/protocols/state-loss.md#what-no-protocol-can-detect).
enum class Undetectable : std::uint8_t {
  kNone,
  kFalseGone,
  kTooManyCopies,    // With the Byzantine servers they exceed f, or copied sites exceed F.
  kUnrecordedVotes,  // A server makes no durable step after it has heard a vote.
  kRollbackWithMemory,
  kAllDisksLost,  // An operator then founds the cluster again.
};

// What a server loses at a restart.
enum class Loss : std::uint8_t { kNone, kWipe, kDeclaredCopy, kCopy };

enum class Beginning : std::uint8_t {
  kUnfounded,  // Two commands try to found the cluster.
  kFounded,    // No server has met a peer yet.
  kRunning,
};

// The members are numbered through all sites.
struct Bounds {
  std::vector<Quorums> sites;  // The wide area tolerates a minority of crashed sites.
  bool is_steward = false;
  Set byzantine = 0;
  Set dead = 0;        // These never answer after the founding.
  Set victims = 0xff;  // Only these restart or lose state.
  std::set<Loss> losses = {Loss::kNone, Loss::kWipe, Loss::kDeclaredCopy, Loss::kCopy};
  unsigned faults = 1;
  unsigned batches = 1;  // This is per epoch, and excludes the final batch.
  unsigned views = 1;
  unsigned epochs = 1;
  bool replaces_member = false;  // The first link replaces the last member by a further one.
  // All answers that a server needs for its next phase arrive in one move. A founding takes
  // three moves: the first ticket, the other tickets, and the signatures.
  bool is_coarse = false;
  Beginning beginning = Beginning::kRunning;
  Mistake mistake = Mistake::kNone;
  Undetectable allowed = Undetectable::kNone;
};

}  // namespace steward::schedules::state_loss
