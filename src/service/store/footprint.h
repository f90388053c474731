// What the Accountability Graph needs to know of a request: which keys it touches, and which part
// of it the history keeps. These functions change no state.
#pragma once

#include <cstddef>
#include <optional>

#include "service/commands/request_trace.h"
#include "service/data/keyspace.h"
#include "service/request/checked_command.h"
#include "service/store/touched.h"

namespace steward::kv {

audit::RecordId record_of(const Keyspace& map, BytesView key);

// `map` is the state before the request. The store that replays a request may follow other rules
// than those under which it was checked.
audit::Touched hashed_footprint(const Keyspace& map, const CheckedRequest& checked);
audit::Touched named_footprint(const Keyspace& map, const CheckedRequest& checked, Rules of_store);

// The request without what the permit refuses, or nullopt if it refuses nothing.
std::optional<Bytes> without_forbidden(const CheckedRequest& checked, const Permit& permit);

// Whether the request has the same effect in pieces as it has whole, in every state.
bool is_divisible(BytesView payload);
// The shortest piece with at least so many bytes at the beginning of such a payload, or all of it.
BytesView first_piece(BytesView payload, std::size_t bytes);

// The part that the history keeps, or nullopt if it keeps the request as it is.
std::optional<audit::AcceptedPart> accepted_part(const CheckedRequest& checked,
                                                 const RequestTrace& trace, BytesView result);
Bytes title_of(BytesView payload, Rules rules);

}  // namespace steward::kv
