// A request to the key-value store is either *plain* (a kv::Request) or *wrapped* (within an
// audit::Request). An update can be signed before the graph starts or stops and be executed
// afterwards, so from Feature::kChangeableAccountability on, servers accept both forms and answer
// in the form of the request.
//
// Both forms may begin with field 1. In a plain request, its own field 1 is the name of a command.
// In a wrapped one, that is an encoded command, whose first byte begins no name.
#pragma once

#include <cstdint>
#include <optional>

#include "common/bytes.h"
#include "common/features.h"
#include "service/audit/audit.pb.h"

namespace steward::audit {

// For a service without a graph. It returns nullopt unless the payload is a wrapped request.
std::optional<Request> parse_wrapped(BytesView payload, Rules rules);

// For a service with a graph.
enum class Plain {
  kNo,         // The payload is wrapped or malformed.
  kCanTrack,   // Its sender wraps it and sends it again when it gets needs_tracking().
  kUntracked,  // Its sender says nothing of what it has read.
};
Plain plain_form_of(BytesView payload, Rules rules);

// An encoded kv::Response which says that nothing was executed.
Bytes needs_tracking();

// The request of a sender that may have read any update before `end`, in any earlier state.
Request as_untracked(BytesView payload, std::uint64_t end);

}  // namespace steward::audit
