// The first step of an import. None of these functions writes.
#pragma once

#include <functional>

#include "cli/import/tally.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

// Fails if the cluster does not answer, or refuses the client.
Status check_target(Target& target);
// Reads the whole source. Its error names the obstacles. It prints the omissions and the first keys
// that an import replaces to standard error, and gives all of those keys to `on_replaced`, if set.
Result<Tally> check_source(Source& source, Target& target,
                           const std::function<void(const Bytes& name)>& on_replaced = {});
// Fails if the keys will not fit within maxmemory. It may pass although a little room is missing.
Status check_room(Source& source, Target& target, const Tally& checked);

}  // namespace steward::cli::importing
