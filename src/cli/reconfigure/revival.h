// `steward cluster revive` brings back a cluster that has stopped because its servers run on copies
// of their disks (docs/protocols/state-loss.md#complete-copies). Progress goes to standard error.
#pragma once

#include "process/options.h"

namespace steward::cli {

void add_revive(process::Verb cluster, int& exit_code);

}  // namespace steward::cli
