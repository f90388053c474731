// The first step of an import. None of these functions writes.
#pragma once

#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// Fails if the cluster does not answer, is too old, or refuses the client.
Status check_target(Target& target);
// Reads the whole source. It prints the omissions to standard error, and its error names the
// obstacles.
Result<Tally> check_source(Source& source);
// Fails if the keys will not fit within maxmemory. It may pass although a little room is missing.
Status check_room(Source& source, Target& target, const Tally& checked);

}  // namespace steward::cli::importing
