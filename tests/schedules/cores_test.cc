// Enumerates schedules of the real agreement cores. docs/verification.md lists these bounds.
#include <gtest/gtest.h>

#include <array>
#include <iostream>
#include <utility>

#include "core_group.h"

namespace steward::schedules {
namespace {

constexpr auto kPaxos = agreement::Protocol::kPaxos;

constexpr unsigned kRestarts = kCommonRestarts | kSingleRestarts;
constexpr unsigned kLaggards = kLossyRounds | kCommonRestarts | kLongCuts;
constexpr unsigned kNetworkFaults = kLossyRounds | kBadTiming | kLongCuts;
constexpr unsigned kBriefFaults = kLossyRounds | kCommonRestarts | kSingleRestarts | kBadTiming;
constexpr unsigned kAllFaults = kBriefFaults | kLongCuts | kLostDisk;

constexpr unsigned kCheckpointsUsed =
    kRestartFromCheckpoint | kViewChangeWithCheckpoint | kSnapshotInstalled;
constexpr auto kPremiseTexts = std::to_array<std::pair<CorePremise, const char*>>({
    {kDecisionInLastView, "executes the last batch in the last view"},
    {kBatchCarriedOver, "executes a batch that a view change has carried over"},
    {kGapFilled, "executes an empty batch that fills a gap"},
    {kConflictingVotes, "votes for another batch than a second correct peer in the same view"},
    {kRestartAfterVote, "restarts after a vote"},
    {kRestartFromCheckpoint, "restarts from a checkpoint"},
    {kViewChangeWithCheckpoint, "shows a stable checkpoint in a view change"},
    {kSlotsDiscarded, "discards records below a stable checkpoint"},
    {kSnapshotInstalled, "installs a snapshot"},
    {kBatchRetransmitted, "executes a retransmitted batch"},
    {kRecovery, "orders a further batch after the faults"},
    {kVoteAfterLostDisk, "votes again after it has lost its disk"},
    {kVoteForgotten, "loses power before a vote that it has sent is durable"},
});

void enumerate(const CoreBounds& bounds, unsigned premises = 0) {
  CoreGroup group(bounds);
  const Outcome outcome = search(group, {.faults = bounds.faults});
  std::cout << "The search visited " << outcome.states << " states.\n";
  ASSERT_TRUE(outcome.failure.empty()) << outcome.failure;
  premises |= kDecisionInLastView | kBatchCarriedOver;
  if (bounds.retransmits) premises |= kBatchRetransmitted | kRecovery;
  for (const auto& [premise, text] : kPremiseTexts) {
    if ((premises & ~group.reached() & premise) == 0) continue;
    ADD_FAILURE() << "There is no schedule in which a correct peer " << text << ".";
  }
}

TEST(Cores, PaxosViews) {
  enumerate({.protocol = kPaxos, .views = 3, .faults = kAnyFaults}, kRestartAfterVote);
}

TEST(Cores, PbftViews) { enumerate({.views = 3, .faults = 2}, kRestartAfterVote); }

TEST(Cores, PbftTwoFacedFirstLeader) {
  enumerate({.two_faced = 0, .faults = 2}, kConflictingVotes);
}

TEST(Cores, PbftTwoFacedSecondLeader) {
  enumerate({.two_faced = 1,
             .sequences = 2,
             .window = 2,
             .checkpoint_interval = 1,
             .kinds = kLaggards,
             .faults = 1},
            kConflictingVotes | kGapFilled | kCheckpointsUsed);
}

TEST(Cores, PaxosWindow) {
  enumerate({.protocol = kPaxos,
             .views = 3,
             .sequences = 2,
             .window = 2,
             .checkpoint_interval = 1,
             .kinds = kLaggards,
             .faults = 2},
            kGapFilled | kCheckpointsUsed);
}

// Only so long a log is truncated while a vote above the checkpoint is still open.
TEST(Cores, PaxosTruncation) {
  enumerate(
      {.protocol = kPaxos, .sequences = 6, .window = 2, .checkpoint_interval = 1, .faults = 2},
      kCheckpointsUsed | kSlotsDiscarded);
}

TEST(Cores, PaxosCheckpoints) {
  enumerate({.protocol = kPaxos,
             .sequences = 3,
             .checkpoint_interval = 1,
             .retransmits = true,
             .kinds = kAllFaults,
             .faults = 1},
            kCheckpointsUsed | kSlotsDiscarded | kVoteAfterLostDisk);
}

TEST(Cores, PbftCheckpoints) {
  enumerate({.sequences = 3, .checkpoint_interval = 1, .kinds = kLaggards, .faults = 1},
            kCheckpointsUsed | kSlotsDiscarded);
}

TEST(Cores, PbftRetransmission) {
  enumerate({.retransmits = true, .kinds = kBriefFaults | kLongCuts, .faults = 1},
            kRestartAfterVote);
}

TEST(Cores, PbftLostDisk) {
  enumerate({.checkpoint_interval = 1, .retransmits = true, .kinds = kLostDisk, .faults = 1},
            kVoteAfterLostDisk);
}

TEST(Cores, PaxosAmongSites) {
  enumerate({.protocol = kPaxos,
             .retransmits = true,
             .among_sites = true,
             .kinds = kNetworkFaults,
             .faults = 1});
}

TEST(Cores, PbftAmongSites) {
  enumerate({.retransmits = true, .among_sites = true, .kinds = kLossyRounds, .faults = 1});
}

TEST(Cores, PaxosLeavesJointly) {
  enumerate({.protocol = kPaxos,
             .retransmits = true,
             .leaves_jointly = true,
             .kinds = kNetworkFaults,
             .faults = 1});
}

TEST(Cores, PbftLeavesJointly) {
  enumerate({.retransmits = true, .leaves_jointly = true, .kinds = kNetworkFaults, .faults = 1});
}

// The first batch of a view brings the reservation, so only a second one is voted on unsynced.
TEST(Cores, PbftReservations) {
  enumerate({.sequences = 2, .reserves = true, .kinds = kRestarts, .faults = 3}, kVoteForgotten);
}

TEST(Cores, PbftRecoversFromReservations) {
  enumerate({.sequences = 2,
             .retransmits = true,
             .leaves_jointly = true,
             .reserves = true,
             .kinds = kRestarts,
             .faults = 1},
            kVoteForgotten);
}

TEST(DeepCores, PbftReservations) {
  enumerate({.sequences = 3,
             .window = 2,
             .reserves = true,
             .kinds = kRestarts | kLossyRounds,
             .faults = 2},
            kVoteForgotten);
}

// The second face learns the first batch by retransmission, and then proposes a rival second one.
TEST(DeepCores, PbftReservationsUnderATwoFacedLeader) {
  enumerate({.two_faced = 0,
             .sequences = 2,
             .retransmits = true,
             .reserves = true,
             .kinds = kSingleRestarts | kBadTiming,
             .faults = 2},
            kVoteForgotten);
}

TEST(DeepCores, PbftReservationsAndALostDisk) {
  enumerate({.sequences = 2,
             .checkpoint_interval = 1,
             .retransmits = true,
             .reserves = true,
             .kinds = kRestarts | kLostDisk,
             .faults = 2},
            kVoteForgotten | kVoteAfterLostDisk);
}

TEST(DeepCores, PaxosSitesLeaveJointly) {
  enumerate({.protocol = kPaxos,
             .retransmits = true,
             .among_sites = true,
             .leaves_jointly = true,
             .kinds = kNetworkFaults,
             .faults = 2});
}

TEST(DeepCores, PbftSitesLeaveJointly) {
  enumerate({.retransmits = true,
             .among_sites = true,
             .leaves_jointly = true,
             .kinds = kNetworkFaults,
             .faults = 1});
}

TEST(DeepCores, PbftLeavesATwoFacedLeaderJointly) {
  enumerate({.two_faced = 0,
             .retransmits = true,
             .leaves_jointly = true,
             .kinds = kNetworkFaults,
             .faults = 1});
}

TEST(DeepCores, PaxosViews) {
  enumerate({.protocol = kPaxos, .views = 4, .kinds = kBriefFaults, .faults = 3},
            kRestartAfterVote);
}

TEST(DeepCores, PbftViews) { enumerate({.views = 3, .faults = 3}, kRestartAfterVote); }

TEST(DeepCores, PbftTiming) {
  enumerate({.views = 3, .kinds = kBriefFaults, .faults = 2}, kRestartAfterVote);
}

TEST(DeepCores, PbftTwoFacedFirstLeader) {
  enumerate({.two_faced = 0,
             .sequences = 2,
             .checkpoint_interval = 1,
             .retransmits = true,
             .kinds = kBriefFaults | kLongCuts,
             .faults = 1},
            kConflictingVotes | kViewChangeWithCheckpoint);
}

TEST(DeepCores, PbftTwoFacedSecondLeader) {
  enumerate({.two_faced = 1, .views = 3, .faults = 2}, kConflictingVotes);
}

TEST(DeepCores, PbftWindow) {
  enumerate(
      {.sequences = 2, .window = 2, .checkpoint_interval = 2, .kinds = kLaggards, .faults = 2},
      kGapFilled | kCheckpointsUsed);
}

TEST(DeepCores, PaxosCheckpoints) {
  enumerate({.protocol = kPaxos,
             .views = 3,
             .sequences = 4,
             .checkpoint_interval = 1,
             .kinds = kLaggards,
             .faults = 2},
            kCheckpointsUsed | kSlotsDiscarded);
}

TEST(DeepCores, PbftCheckpoints) {
  enumerate({.sequences = 3,
             .checkpoint_interval = 1,
             .retransmits = true,
             .kinds = kAllFaults,
             .faults = 1},
            kCheckpointsUsed | kSlotsDiscarded | kVoteAfterLostDisk);
}

TEST(DeepCores, PaxosLostDisk) {
  enumerate({.protocol = kPaxos,
             .sequences = 2,
             .checkpoint_interval = 1,
             .retransmits = true,
             .kinds = kAllFaults,
             .faults = 2},
            kCheckpointsUsed | kVoteAfterLostDisk);
}

TEST(DeepCores, PaxosAmongSites) {
  enumerate({.protocol = kPaxos,
             .sequences = 3,
             .checkpoint_interval = 1,
             .retransmits = true,
             .among_sites = true,
             .kinds = kNetworkFaults,
             .faults = 2},
            kSlotsDiscarded | kSnapshotInstalled);
}

TEST(DeepCores, PbftAmongSites) {
  enumerate({.sequences = 2,
             .checkpoint_interval = 1,
             .retransmits = true,
             .among_sites = true,
             .kinds = kNetworkFaults,
             .faults = 1},
            kViewChangeWithCheckpoint);
}

}  // namespace
}  // namespace steward::schedules
