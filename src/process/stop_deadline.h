// Ends a process that cannot stop by itself, for example because its disk hangs. No destructor
// runs, so the end is like a crash. Each function starts a thread that lasts as long as the
// process.
#pragma once

#include "common/time.h"

namespace steward::process {

void exit_at_the_latest(Duration limit, int code);

// Exits after the first period in which the process has hardly used a disk or a processor. Work
// that is merely slow may thus take as long as it needs.
void exit_when_stalled(Duration period, int code);

// Does the same once SIGTERM or SIGINT arrives while no thread waits for it. Call this after
// block_stop_signals().
void exit_after_unheard_stop_signal(Duration period, int code);

}  // namespace steward::process
