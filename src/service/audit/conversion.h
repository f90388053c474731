// Converts the state of a key-value store when an epoch starts or stops the Accountability Graph
// (docs/protocols/graph.md#starting-and-stopping). No record is read or written, so the time does
// not depend on the number of keys.
#pragma once

#include <cstdint>
#include <optional>

#include "service/built_in.h"

namespace steward::audit {

using Converted = BuiltInService::Converted;

// These are as BuiltInService::convert. `epoch` is the one that begins.
std::optional<Converted> with_graph(const BuiltInService::ReadPages& read, std::uint32_t epoch);
std::optional<Converted> without_graph(const BuiltInService::ReadPages& read);

}  // namespace steward::audit
