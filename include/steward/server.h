// A service of one's own in a real server process. Link to steward::server.
#pragma once

#include "steward/state_machine.h"

namespace steward {

// Does what `steward server` does, with the same arguments: argv[1] is "server". Returns the exit
// code after SIGTERM or SIGINT, or when it cannot go on; the reason is on standard error then.
//
// Call it once, from main(), before any thread is started: it takes over the signals of the
// process. The server owns what `service` makes, and calls it from one thread at a time.
// It makes a new one when it loads its state again after it has met damaged records.
int serve(int argc, const char* const* argv, const NewStateMachine& service);

}  // namespace steward
