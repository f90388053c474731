// The features that decide a replay outside the execution of updates: in a site's logical machine,
// in a cluster id, or in the first batch of an epoch. Each has a recording in this folder that
// needs its gate.
#pragma once

#include <array>

#include "common/features.h"

namespace steward {

inline constexpr std::array kFeaturesOfOrdering = {
    Feature::kExpiredUpdatesDropped,
    Feature::kCheckedComplaints,
    Feature::kRulesInClusterId,
    Feature::kRestartHandshake,
    Feature::kShareEpochRecovery,
    Feature::kFreshDealKeys,
    Feature::kNoRepeatedLargeMessages,
    Feature::kWideLogLimit,
    Feature::kRequestedWideCheckpoint,
    Feature::kBoundedSiteOutput,
    Feature::kShareRecovery,
    Feature::kBoundedOvertaking,
    Feature::kPace,
    Feature::kBacklog,
    Feature::kOpeningBatch,
    Feature::kLargerProposals,
    Feature::kPostponedRepeats,
    Feature::kJointViewChanges,
    Feature::kEndingBackOffs,
    Feature::kChangeEndsRenewal,
    Feature::kDiscardedBatches,
    Feature::kMovableLead,
    Feature::kPostponedBatches,
    Feature::kSilentSources,
    Feature::kRequestedViewProof,
    Feature::kPlainStatus,
    Feature::kTickets,
    Feature::kNamedRepeats,
};

}  // namespace steward
