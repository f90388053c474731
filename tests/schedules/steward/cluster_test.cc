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

// These bounds have the opening batch and one more.
Bounds opening(View global_views, View local_views) {
  return {global_views, local_views, /*sequences=*/2, /*has_opening=*/true};
}

TEST(StewardSchedules, TwoViews) { expect_holds({}, kAnyFaults, {}); }

TEST(StewardSchedules, ThreeViews) { expect_holds({.global_views = 3}, 1, {}); }

TEST(StewardSchedules, TwoNumbers) { expect_holds({.sequences = 2}, 0, {kGapFilled}); }

TEST(StewardSchedules, StrayMessages) { expect_holds({.delivers_everything = true}, 0, {}); }

TEST(StewardSchedules, OpeningInTwoViews) { expect_holds(opening(2, 1), 2, {kOpeningInLaterView}); }

TEST(StewardSchedules, OpeningInTwoLocalViews) {
  expect_holds(opening(1, 2), kAnyFaults, {kProposalInLaterLocalView});
}

TEST(StewardDeepSchedules, ThreeViews) { expect_holds({.global_views = 3}, 3, {}); }

TEST(StewardDeepSchedules, FourViews) { expect_holds({.global_views = 4}, 0, {}); }

TEST(StewardDeepSchedules, TwoNumbers) { expect_holds({.sequences = 2}, 1, {kGapFilled}); }

TEST(StewardDeepSchedules, StrayMessages) { expect_holds({.delivers_everything = true}, 2, {}); }

TEST(StewardDeepSchedules, LocalAndGlobalViews) {
  expect_holds({.local_views = 2}, 2, {kProposalInLaterLocalView});
}

TEST(StewardDeepSchedules, OpeningInTwoViews) {
  expect_holds(opening(2, 1), 4, {kOpeningInLaterView});
}

TEST(StewardDeepSchedules, OpeningInThreeViews) {
  expect_holds(opening(3, 1), 1, {kOpeningInLaterView});
}

}  // namespace
}  // namespace steward::schedules::global
