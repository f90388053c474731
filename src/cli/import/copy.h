// The second step of an import, and the only one that writes.
#pragma once

#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// `checked` is the result of check_source. It checks the room first, and returns the tally of the
// copied keys. Even after a failure, each key of the cluster is either unchanged or complete.
Result<Tally> copy_source(Source& source, Target& target, const Tally& checked);

}  // namespace steward::cli::importing
