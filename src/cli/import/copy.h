// The second step of an import, and the only one that writes.
#pragma once

#include <functional>

#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// It runs after the copy, while the import still notices that another one begins or that the
// cluster is emptied.
using AfterCopy = std::function<Status(const Tally& copied)>;

// `checked` is the result of check_source. It checks the room first, and returns the tally of the
// copied keys. Even after a failure, each key of the cluster is either unchanged or complete.
Result<Tally> copy_source(Source& source, Target& target, const Tally& checked,
                          const AfterCopy& after_copy);

}  // namespace steward::cli::importing
