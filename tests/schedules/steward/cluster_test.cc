// docs/verification.md lists these bounds with their numbers of states.
#include "cluster.h"

#include <gtest/gtest.h>

#include <iostream>

namespace steward::schedules::global {
namespace {

using enum Witness;

void expect_holds(const Bounds& bounds, unsigned faults, std::set<Witness> witnesses) {
  const Findings findings = explore(bounds, {.faults = faults});
  std::cout << "The search has visited " << findings.outcome.states << " states of the cluster and "
            << findings.site_states << " of single sites.\n";
  ASSERT_TRUE(findings.outcome.failure.empty()) << findings.outcome.failure;
  witnesses.insert({kAllExecuted, kNewBatchInLastView});
  if (bounds.global_views > 1) witnesses.insert({kBatchCarriedOver, kBatchReplaced});
  for (const Witness witness : witnesses) {
    EXPECT_TRUE(findings.witnesses.contains(witness))
        << "No schedule reaches witness " << static_cast<int>(witness) << " of cluster.h.";
  }
}

void expect_fork(const Bounds& bounds, unsigned faults) {
  const std::string failure = explore(bounds, {.faults = faults}).outcome.failure;
  EXPECT_TRUE(failure.starts_with("The sites have forked")) << failure;
}

// These bounds have the opening batch and one more, and one site that may lose its disk.
Bounds opening(View global_views, View local_views) {
  return {global_views, local_views, /*sequences=*/2, /*has_opening=*/true, /*lost_sites=*/1};
}

TEST(StewardPremises, ALostSiteForksWithoutTheOpeningBatch) { expect_fork({.lost_sites = 1}, 1); }

// Quarantine is safe only while lost sites are a minority (docs/protocols/state-loss.md).
TEST(StewardPremises, ALostMajorityForksDespiteTheOpeningBatch) {
  expect_fork({.global_views = 1, .sequences = 2, .has_opening = true, .lost_sites = 2}, 3);
}

TEST(StewardSchedules, TwoViews) { expect_holds({}, kAnyFaults, {}); }

TEST(StewardSchedules, ThreeViews) { expect_holds({.global_views = 3}, 1, {}); }

TEST(StewardSchedules, TwoNumbers) { expect_holds({.sequences = 2}, 0, {kGapFilled}); }

TEST(StewardSchedules, StrayMessages) { expect_holds({.delivers_everything = true}, 0, {}); }

TEST(StewardSchedules, OpeningInTwoViews) {
  expect_holds(opening(2, 1), 2, {kOpeningInLaterView, kSignerLostDisk});
}

TEST(StewardSchedules, OpeningInTwoLocalViews) {
  expect_holds(opening(1, 2), kAnyFaults, {kProposalInLaterLocalView, kSignerLostDisk});
}

TEST(StewardDeepSchedules, ThreeViews) { expect_holds({.global_views = 3}, 3, {}); }

TEST(StewardDeepSchedules, FourViews) { expect_holds({.global_views = 4}, 0, {}); }

TEST(StewardDeepSchedules, TwoNumbers) { expect_holds({.sequences = 2}, 1, {kGapFilled}); }

TEST(StewardDeepSchedules, StrayMessages) { expect_holds({.delivers_everything = true}, 2, {}); }

TEST(StewardDeepSchedules, LocalAndGlobalViews) {
  expect_holds({.local_views = 2}, 2, {kProposalInLaterLocalView});
}

TEST(StewardDeepSchedules, OpeningInTwoViews) {
  expect_holds(opening(2, 1), 4, {kOpeningInLaterView, kSignerLostDisk});
}

TEST(StewardDeepSchedules, OpeningInThreeViews) {
  expect_holds(opening(3, 1), 1, {kOpeningInLaterView, kSignerLostDisk});
}

}  // namespace
}  // namespace steward::schedules::global
