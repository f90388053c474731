// The revisions of keys, as commands see them (docs/protocols/history.md#revisions).
#pragma once

#include <optional>
#include <string_view>

#include "service/commands/call.h"
#include "service/data/keyspace.h"
#include "service/request/stream_id.h"

namespace steward::kv {

inline constexpr std::string_view kNoHistory =
    "ERR no history is kept for this key or prefix: `steward history list` shows the prefixes, and "
    "an operator adds one with `steward history add`";

// Returns nullopt if the key has no history.
std::optional<StreamId> revision_of(const Keyspace& map, BytesView key);

// Whether the command's first key has this revision, of which 0 means that the key is missing. An
// error is in `reply`.
bool has_revision(const Keyspace& map, const Call& call, BytesView revision, Value& reply);

}  // namespace steward::kv
