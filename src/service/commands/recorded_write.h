// Runs a write to keys that have a history (docs/protocols/history.md#recording).
#pragma once

#include "service/commands/call.h"
#include "service/data/keyspace.h"

namespace steward::kv {

// Whether the command may change such a key. A script does so only through its commands.
bool needs_recording(const Keyspace& map, const CheckedCommand& checked);

// The command either changes keys and history together, or meets a limit and changes neither.
void run_recorded(WriteHandler handler, Keyspace& map, const Call& call, Value& reply);

}  // namespace steward::kv
