// Today's code reproduces what release 0.5 made of the recorded inputs, and needs each of its gates
// for that. A recording's name ends in its cluster version, and record.cc has its script.

#include <gtest/gtest.h>

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/features.h"
#include "common/testing/forced_feature.h"
#include "features.h"
#include "recording.h"

namespace steward::recordings {
namespace {

const std::map<Feature, std::string> kRecordingOf = {
    {Feature::kExpiredUpdatesDropped, "0.5/expired-update-0"},
    {Feature::kCheckedComplaints, "0.5/complaint-0"},
    {Feature::kRulesInClusterId, "0.5/cluster-id-0"},
    {Feature::kRestartHandshake, "0.5/renewal-after-start-1"},
    {Feature::kShareEpochRecovery, "0.5/note-1"},
    {Feature::kFreshDealKeys, "0.5/complaint-0"},
    {Feature::kNoRepeatedLargeMessages, "0.5/late-update-2"},
    {Feature::kWideLogLimit, "0.5/long-log-2"},
    {Feature::kRequestedWideCheckpoint, "0.5/checkpoint-vote-6"},
    {Feature::kBoundedSiteOutput, "0.5/repeated-answer-6"},
    {Feature::kShareRecovery, "0.5/note-6"},
    {Feature::kBoundedOvertaking, "0.5/overtaking-6"},
    {Feature::kPace, "0.5/late-update-of-third-site-7"},
    {Feature::kBacklog, "0.5/fetch-7"},
    {Feature::kOpeningBatch, "0.5/first-proposal-7"},
    {Feature::kLargerProposals, "0.5/outstanding-bytes-7"},
    {Feature::kPostponedRepeats, "0.5/many-sites-8"},
    {Feature::kJointViewChanges, "0.5/silent-leader-site-8"},
    {Feature::kEndingBackOffs, "0.5/silent-leader-site-8"},
    {Feature::kChangeEndsRenewal, "0.5/renewal-during-change-8"},
    {Feature::kDiscardedBatches, "0.5/fetch-8"},
    {Feature::kMovableLead, "0.5/resignation-8"},
    {Feature::kPostponedBatches, "0.5/late-vote-8"},
    {Feature::kSilentSources, "0.5/fetch-8"},
    {Feature::kRequestedViewProof, "0.5/fetch-across-views-9"},
    {Feature::kPlainStatus, "0.5/packed-status-9"},
    {Feature::kTickets, "0.5/first-proposal-9"},
    {Feature::kNamedRepeats, "0.5/many-sites-8"},
};

// Returns the number of the first step that has another outcome than the recorded one.
std::optional<std::size_t> first_difference(const std::string& name) {
  const std::vector<Step> steps = read_recording(RECORDINGS "/" + name + ".zst");
  InputPlayer player;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (player.play(steps[i].input, steps[i].bytes) != steps[i].outcome) return i;
  }
  return std::nullopt;
}

TEST(OrderingRecordings, AreReproduced) {
  std::set<std::string> names;
  for (const auto& [feature, name] : kRecordingOf) names.insert(name);
  for (const std::string& name : names) EXPECT_EQ(first_difference(name), std::nullopt) << name;
}

TEST(OrderingRecordings, NeedEveryGate) {
  for (const Feature feature : kFeaturesOfOrdering) {
    SCOPED_TRACE(kFeatures.at(static_cast<std::size_t>(feature)).effect);
    ASSERT_TRUE(kRecordingOf.contains(feature));
    const ForcedFeature forced(feature);
    EXPECT_NE(first_difference(kRecordingOf.at(feature)), std::nullopt);
  }
}

}  // namespace
}  // namespace steward::recordings
