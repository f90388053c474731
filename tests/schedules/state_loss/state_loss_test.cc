// docs/verification.md lists these bounds with their numbers of states.
#include <gtest/gtest.h>

#include <initializer_list>
#include <iostream>

#include "cluster.h"

namespace steward::schedules::state_loss {
namespace {

using enum Loss;

constexpr Quorums kSingle{1, 0, false};
constexpr Quorums kPaxos{3, 1, false};
constexpr Quorums kPaxosOfFive{5, 2, false};
constexpr Quorums kPbft{4, 1, true};

constexpr const char* kRecovers = "a server recovers";
constexpr const char* kCopyIsConfirmed = "a copy is confirmed";
constexpr const char* kCopyIsRefused = "a copy is refused";
constexpr const char* kLinkAdmits = "a link admits a store";
constexpr const char* kContradicted = "a site is contradicted";
constexpr const char* kNeedsGone = "gone is needed";
constexpr const char* kNeedsReadmission = "a readmission is needed";

void expect_holds(const Bounds& bounds, std::initializer_list<const char*> cases) {
  const Findings findings = explore(bounds);
  std::cout << "The search has visited " << findings.outcome.states << " states of the cluster and "
            << findings.process_states << " of single servers.\n";
  ASSERT_TRUE(findings.outcome.failure.empty()) << findings.outcome.failure;
  EXPECT_TRUE(findings.reached.contains("a batch is ordered"));
  for (const char* one : cases) {
    EXPECT_TRUE(findings.reached.contains(one)) << "No schedule has reached this case: " << one;
  }
}

void expect_loss(const Bounds& bounds) {
  const std::string failure = explore(bounds).outcome.failure;
  std::cout << failure;
  EXPECT_TRUE(failure.starts_with("A quorum has forgotten a decision"));
}

// The same bounds must hold without the mistake.
void expect_loss_by(Mistake mistake, Bounds bounds) {
  const std::string without = explore(bounds).outcome.failure;
  EXPECT_TRUE(without.empty()) << without;
  bounds.mistake = mistake;
  expect_loss(bounds);
}

// Server 0 may be wiped, server 3 is Byzantine, and no two servers have met yet.
Bounds wipe_beside_byzantine() {
  return {.sites = {kPbft},
          .byzantine = only(3),
          .victims = only(0),
          .losses = {kWipe},
          .is_coarse = true,
          .beginning = Beginning::kFounded};
}

Bounds copy_across_link() {
  return {.sites = {kPaxos}, .victims = only(0), .losses = {kCopy}, .epochs = 2, .is_coarse = true};
}

Bounds founding(Set victims, unsigned faults) {
  return {.sites = {kPaxos},
          .victims = victims,
          .losses = {kWipe},
          .faults = faults,
          .is_coarse = true,
          .beginning = Beginning::kUnfounded};
}

Bounds three_sites(bool is_steward, unsigned faults) {
  return {.sites = {kSingle, kSingle, kSingle}, .is_steward = is_steward, .faults = faults};
}

// Site 0 has four servers, of which server 3 is Byzantine. Servers 4 and 5 are sites.
Bounds two_levels(bool is_steward) {
  return {.sites = {kPbft, kSingle, kSingle},
          .is_steward = is_steward,
          .byzantine = only(3),
          .is_coarse = true};
}

// --- Each wrong rule loses a decision.

TEST(Mistakes, AConfirmationOutlastsItsEpoch) {
  Bounds bounds = copy_across_link();
  bounds.replaces_member = true;
  expect_loss_by(Mistake::kConfirmationOutlastsEpoch, bounds);
}

TEST(Mistakes, AListedTokenConfirmsAnyRun) {
  expect_loss_by(Mistake::kTokenConfirms, copy_across_link());
}

TEST(Mistakes, AnEmptyStoreIsConfirmedWithoutARecovery) {
  expect_loss_by(Mistake::kEmptyStoreIsConfirmed, wipe_beside_byzantine());
}

TEST(Mistakes, OneWitnessFewerLosesABatch) {
  expect_loss_by(Mistake::kOneWitnessFewer, wipe_beside_byzantine());
}

TEST(Mistakes, OneWitnessFewerLosesAView) {
  Bounds bounds = wipe_beside_byzantine();
  bounds.batches = 0;
  bounds.views = 2;
  expect_loss_by(Mistake::kOneWitnessFewer, bounds);
}

TEST(Mistakes, AFoundingOnlyCollectsTickets) {
  expect_loss_by(Mistake::kFoundingOnlyCollects, founding(only(1), 1));
}

TEST(Mistakes, AQuorumCanFound) {
  expect_loss_by(Mistake::kQuorumFounds, founding(only(0) | only(1), 2));
}

TEST(Mistakes, ATimeoutConfirmsAServer) {
  expect_loss_by(Mistake::kTimeoutConfirms, {.sites = {kPaxos}, .victims = only(0), .faults = 2});
}

TEST(Mistakes, ATimeoutConfirmsASite) {
  for (const bool is_steward : {false, true}) {
    expect_loss_by(Mistake::kTimeoutConfirms, three_sites(is_steward, 2));
  }
}

TEST(Mistakes, ARecoveringServerVouchesForAnotherSite) {
  Bounds bounds = two_levels(/*is_steward=*/true);
  bounds.victims = only(0) | only(4);
  bounds.losses = {kWipe, kCopy};
  bounds.faults = 2;
  expect_loss_by(Mistake::kRecoveringServerVouches, bounds);
}

// --- So does each loss that no protocol can detect.

TEST(Undetected, AServerOnACopyIsToldThatItsPeerIsGone) {
  expect_loss({.sites = {kPaxos}, .allowed = Undetectable::kFalseGone});
}

TEST(Undetected, ASiteOnCopiesIsToldThatAnotherIsGone) {
  for (const bool is_steward : {false, true}) {
    Bounds bounds = three_sites(is_steward, 1);
    bounds.allowed = Undetectable::kFalseGone;
    expect_loss(bounds);
  }
}

TEST(Undetected, ACopyBesideAByzantineServer) {
  expect_loss({.sites = {kPbft}, .byzantine = only(3), .allowed = Undetectable::kTooManyCopies});
}

TEST(Undetected, AQuorumOfServersGoesBack) {
  expect_loss({.sites = {kPaxos}, .faults = 2, .allowed = Undetectable::kTooManyCopies});
}

// The third server keeps running, so the site does not ask the others.
TEST(Undetected, AQuorumOfOneSiteGoesBackBesideAServerThatLags) {
  expect_loss({.sites = {kPaxos, kSingle, kSingle},
               .victims = only(0) | only(1),
               .losses = {kCopy},
               .faults = 2,
               .is_coarse = true,
               .allowed = Undetectable::kTooManyCopies});
}

TEST(Undetected, AQuorumOfSitesGoesBack) {
  for (const bool is_steward : {false, true}) {
    Bounds bounds = three_sites(is_steward, 2);
    bounds.allowed = Undetectable::kTooManyCopies;
    expect_loss(bounds);
  }
}

TEST(Undetected, ACrashLosesTheOnlyRecordOfAVote) {
  expect_loss({.sites = {kPaxos}, .faults = 2, .allowed = Undetectable::kUnrecordedVotes});
}

TEST(Undetected, AProcessGoesBackWithItsMemory) {
  expect_loss({.sites = {kPaxos}, .allowed = Undetectable::kRollbackWithMemory});
}

TEST(Undetected, AClusterThatHasLostAllDisksIsFoundedAgain) {
  Bounds bounds = founding(only(0) | only(1), 2);
  bounds.sites = {{2, 0, false}};
  bounds.allowed = Undetectable::kAllDisksLost;
  expect_loss(bounds);
}

// --- Nothing else does, and every stop has an exit.

TEST(StateLoss, Paxos) {
  expect_holds({.sites = {kPaxos}, .faults = 2},
               {kRecovers, kCopyIsConfirmed, kCopyIsRefused, kNeedsGone});
}

TEST(StateLoss, PaxosOfFiveWithADeadServer) {
  expect_holds({.sites = {kPaxosOfFive}, .dead = only(4), .is_coarse = true},
               {kRecovers, kCopyIsRefused, "a timeout begins a recovery"});
}

TEST(StateLoss, Pbft) {
  expect_holds({.sites = {kPbft}, .faults = 2, .is_coarse = true},
               {kRecovers, kCopyIsConfirmed, kCopyIsRefused});
}

TEST(StateLoss, PbftWithAByzantineServer) {
  expect_holds({.sites = {kPbft}, .byzantine = only(3), .views = 2}, {kRecovers});
}

TEST(StateLoss, AReplacedServer) {
  expect_holds({.sites = {kPaxos},
                .victims = only(0),
                .epochs = 2,
                .replaces_member = true,
                .is_coarse = true},
               {kRecovers, kCopyIsRefused, kLinkAdmits, kNeedsGone});
}

TEST(StateLoss, TwoFoundings) {
  Bounds bounds = founding(all_below(3), 1);
  bounds.losses = {kNone, kWipe, kCopy};
  expect_holds(bounds, {kRecovers, kCopyIsRefused});
}

TEST(StateLoss, SitesAcrossALink) {
  for (const bool is_steward : {false, true}) {
    Bounds bounds = three_sites(is_steward, 1);
    bounds.epochs = 2;
    expect_holds(bounds, {kLinkAdmits, kNeedsGone, kNeedsReadmission});
  }
}

TEST(StateLoss, TwoLevelsOfTheStewardProtocol) {
  expect_holds(two_levels(/*is_steward=*/true), {kRecovers, kNeedsReadmission});
}

TEST(StateLoss, TwoLevelsOfTheComposableArchitecture) {
  expect_holds({.sites = {kPaxos, kSingle, kSingle}, .is_coarse = true},
               {kRecovers, kCopyIsRefused, kContradicted, kNeedsReadmission});
}

TEST(DeepStateLoss, PaxosInTwoViews) {
  expect_holds({.sites = {kPaxos}, .faults = 2, .views = 2, .is_coarse = true}, {kCopyIsRefused});
}

TEST(DeepStateLoss, ThreeFaults) {
  for (const Quorums site : {kPaxos, kPbft}) {
    expect_holds({.sites = {site}, .losses = {kWipe, kCopy}, .faults = 3, .is_coarse = true},
                 {kRecovers, kCopyIsConfirmed, kCopyIsRefused});
  }
}

TEST(DeepStateLoss, PaxosOfFiveWithADeadServer) {
  expect_holds({.sites = {kPaxosOfFive}, .dead = only(4), .faults = 2, .is_coarse = true},
               {kRecovers, kNeedsGone});
}

TEST(DeepStateLoss, PbftWithAByzantineServer) {
  expect_holds({.sites = {kPbft}, .byzantine = only(3), .faults = 2, .views = 2, .is_coarse = true},
               {kRecovers});
}

TEST(DeepStateLoss, TwoFoundingsWithAByzantineServer) {
  Bounds bounds = founding(only(0) | only(1), 2);
  bounds.sites = {kPbft};
  bounds.byzantine = only(3);
  expect_holds(bounds, {kRecovers});
}

TEST(DeepStateLoss, TwoFaultsAcrossALink) {
  Bounds bounds = copy_across_link();
  bounds.victims = only(0) | only(1);
  bounds.losses = {kWipe, kCopy};
  bounds.faults = 2;
  expect_holds(bounds, {kRecovers, kCopyIsRefused, kLinkAdmits, kNeedsGone});
}

// The servers that are still in the old epoch are a quorum, and let a wiped one recover there. The
// Steward protocol needs fewer states, and a store's admission does not depend on the protocols.
TEST(DeepStateLoss, AServerIsReplacedInASiteThatMissesTheEnd) {
  expect_holds({.sites = {kSingle, kSingle, kPaxos},
                .is_steward = true,
                .victims = only(2),
                .losses = {kWipe},
                .epochs = 2,
                .replaces_member = true,
                .is_coarse = true},
               {kRecovers, kLinkAdmits, kNeedsGone});
}

TEST(DeepStateLoss, SitesInTwoViews) {
  for (const bool is_steward : {false, true}) {
    Bounds bounds = three_sites(is_steward, 3);
    bounds.losses = {kNone, kWipe, kCopy};
    bounds.views = 2;
    expect_holds(bounds, {kNeedsGone, kNeedsReadmission});
  }
}

TEST(DeepStateLoss, SitesAcrossTwoLinks) {
  Bounds bounds = three_sites(/*is_steward=*/true, 1);
  bounds.epochs = 3;
  expect_holds(bounds, {kLinkAdmits, kNeedsGone, kNeedsReadmission});
}

TEST(DeepStateLoss, TwoLevelsOfTheStewardProtocol) {
  Bounds bounds = two_levels(/*is_steward=*/true);
  bounds.losses = {kWipe, kCopy};
  bounds.faults = 2;
  expect_holds(bounds, {kRecovers, kNeedsReadmission});
}

TEST(DeepStateLoss, TwoLevelsOfTheComposableArchitecture) {
  expect_holds(two_levels(/*is_steward=*/false), {kRecovers, kContradicted, kNeedsReadmission});
}

}  // namespace
}  // namespace steward::schedules::state_loss
