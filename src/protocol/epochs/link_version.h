// How the chain records the cluster version of each epoch.
//
// The `rules` field of every link says 7 (common/rules_field.h). The first change after a raise to
// a later version begins its cluster file with the comment "# cluster version N", and every other
// epoch has the version of the epoch before it. Operators sign the comment as part of the change.
// Members compare it with their state before they sign that they are ready, and no raise is
// executed while a change is pending. See docs/protocols/epochs.md#cluster-versions.
#pragma once

#include <optional>
#include <string>

#include "common/features.h"
#include "common/result.h"
#include "protocol/epochs/chain.h"

namespace steward::epochs {

// The version of the epoch that follows `now` with the configuration `next`.
Rules version_after(const Epoch& now, const wire::Configuration& next);

// Returns a drafted configuration whose epoch has `version`, which is that of the cluster's state.
// It fails if this program does not know the version, because the draft would then lack the
// settings that the version has added.
Result<wire::Configuration> with_version(const Epoch& now, wire::Configuration next, Rules version);

// Why a member of a cluster whose state has `version` is not ready for `proposal`, or else empty.
std::string version_obstacle(const std::optional<Proposal>& proposal, Rules version);

// A client follows the chain into any version. A server has to know the version of its epoch.
Status check_version_is_known(const Epoch& epoch);

}  // namespace steward::epochs
