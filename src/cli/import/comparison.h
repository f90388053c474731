// The last step of an import.
#pragma once

#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// Reads the source again, and looks up each value, size and deadline in the cluster. `copied` is
// the result of copy_source. It fails at the first difference that expiry does not explain.
Result<Tally> compare_sides(Source& source, Target& target, const Tally& copied);

}  // namespace steward::cli::importing
