// Tries every schedule of quarantine and readmission within these bounds (docs/verification.md).
#include <gtest/gtest.h>

#include <initializer_list>
#include <iostream>

#include "lost_servers.h"
#include "lost_sites.h"

namespace steward::schedules::quarantine {
namespace {

constexpr const char* kSiteIsReadmitted = "lost site starts with an epoch";
constexpr const char* kServerIsFreed = "lost server starts through its peers";

template <class Bounds>
void expect_to_hold(const Bounds& bounds, std::initializer_list<const char*> witnesses) {
  std::set<std::string> reached;
  const Outcome outcome = explore(bounds, reached);
  std::cout << outcome.states << " states\n";
  ASSERT_TRUE(outcome.failure.empty()) << outcome.failure;
  for (const char* witness : witnesses) {
    EXPECT_TRUE(reached.contains(witness)) << "No schedule has reached: " << witness;
  }
}

void expect_a_forgotten_promise(const LostSites& bounds) {
  std::set<std::string> reached;
  const std::string failure = explore(bounds, reached).failure;
  std::cout << failure;
  EXPECT_NE(failure.find("has forgotten a promise"), std::string::npos);
}

TEST(Sites, ThreeComposed) {
  expect_to_hold(
      LostSites{.sites = {3, 3}, .faults = 2},
      {kSiteIsReadmitted, "lost site starts on answers", "lost site starts on a statement",
       "new site starts on answers", "readmission is needed"});
}

TEST(Sites, ThreeUnderSteward) {
  expect_to_hold(LostSites{.sites = {3, 3}, .hearing = Hearing::kSteward}, {kSiteIsReadmitted});
}

TEST(Sites, TwoOfFiveAreLost) {
  expect_to_hold(
      LostSites{.sites = {5}, .hearing = Hearing::kSteward, .faults = 2, .is_coarse = true},
      {"readmission is needed"});
}

TEST(Sites, OneGrowsToThree) {
  expect_to_hold(LostSites{.sites = {1, 3}, .faults = 2}, {"lost site runs an outgrown epoch"});
}

TEST(Sites, TwoGrowToFive) {
  expect_to_hold(
      LostSites{.sites = {2, 5}, .hearing = Hearing::kSteward, .faults = 2, .is_coarse = true},
      {"lost site runs an outgrown epoch"});
}

TEST(Sites, ThreeGrowToFiveAndKeepTheirChainFiles) {
  expect_to_hold(
      LostSites{.sites = {3, 5}, .faults = 2, .is_coarse = true, .loses_chain_files = false},
      {kSiteIsReadmitted});
}

// This is a known limit (docs/protocols/state-loss.md#limits). Sites that are still in the old
// epoch free the rebuilt one there, and only its wait after an empty start then remains.
TEST(Sites, ThreeThatGrowToFiveNeedTheirChainFiles) {
  expect_a_forgotten_promise({.sites = {3, 5}, .faults = 2, .is_coarse = true});
}

TEST(Sites, UnderStewardAProposalMustCountAsHeard) {
  expect_a_forgotten_promise({.sites = {3}, .hearing = Hearing::kStewardVotesOnly});
}

TEST(Servers, TwoFaultsInOneEpoch) {
  expect_to_hold(LostServers{.epochs = 1, .faults = 2},
                 {kServerIsFreed, "new server starts through its peers"});
}

TEST(Servers, OneFaultAcrossAChange) {
  expect_to_hold(
      LostServers{.epochs = 2, .faults = 1},
      {kServerIsFreed, "barred server starts with an epoch",
       "barred server starts through its peers", "barred server starts through other sites"});
}

TEST(Deep, ThreeSitesWithThreeFaults) {
  expect_to_hold(LostSites{.sites = {3, 3}, .hearing = Hearing::kSteward, .faults = 3},
                 {kSiteIsReadmitted});
}

TEST(Deep, ThreeSitesAcrossTwoChanges) {
  expect_to_hold(LostSites{.sites = {3, 3, 3}, .faults = 2, .is_coarse = true},
                 {kSiteIsReadmitted});
}

TEST(Deep, FiveSitesAcrossAChange) {
  expect_to_hold(LostSites{.sites = {5, 5}, .hearing = Hearing::kSteward, .is_coarse = true},
                 {kSiteIsReadmitted});
}

TEST(Deep, ServersWithTwoFaultsAcrossAChange) {
  expect_to_hold(LostServers{.epochs = 2, .faults = 2},
                 {kServerIsFreed, "barred server starts with an epoch"});
}

}  // namespace
}  // namespace steward::schedules::quarantine
