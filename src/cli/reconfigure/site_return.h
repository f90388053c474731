// The two commands that bring back a site which has lost its state: `steward cluster readmit` and
// `steward cluster replace-site`. Each is one change that the other sites order
// (docs/protocols/state-loss.md#quarantine). Progress goes to standard error.
#pragma once

#include "cli/reconfigure/edits.h"

namespace steward::cli {

// These return the exit code.
int run_readmit(const EditFlags& flags);
int run_replace_site(const EditFlags& flags);

}  // namespace steward::cli
