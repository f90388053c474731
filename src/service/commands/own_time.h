// How a request treats an overdue key: one whose deadline the request's own time has reached, but
// agreed time has not passed (docs/protocols/time-and-scripts.md#the-senders-time).
#pragma once

#include "common/features.h"
#include "common/time.h"
#include "service/commands/call.h"
#include "service/data/keyspace.h"
#include "service/request/kv.pb.h"

namespace steward::kv {

inline bool heeds_own_time(const Request& request, Rules rules) {
  return request.heeds_own_time() && rules.has(Feature::kOwnTime);
}

// Returns 0 if the request does not heed its own time or no key is overdue, so that its commands
// then pay nothing. No command makes a key overdue, so the answer holds for the whole request.
UnixMs own_time_of(const Keyspace& map, const Request& request, Rules rules);

// Both return the latest deadline among the overdue keys that the command meets, or 0. The first
// runs a read for which those keys are missing. The second does not run its write.
UnixMs read_at_own_time(const Keyspace& map, const Call& call, Value& reply);
UnixMs awaited_by_write(const Keyspace& map, const Call& call);

}  // namespace steward::kv
