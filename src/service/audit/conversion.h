// Converts the state of a key-value store when an epoch starts or stops the Accountability Graph
// (docs/protocols/graph.md#starting-and-stopping). No record is read or written, so the time does
// not depend on the number of keys.
#pragma once

#include <cstdint>
#include <optional>

#include "service/changes_accountability.h"

namespace steward::audit {

using Converted = ChangesAccountability::Converted;

// These are as ChangesAccountability::convert. `epoch` is the one that begins.
std::optional<Converted> with_graph(const ChangesAccountability::ReadPages& read,
                                    std::uint32_t epoch);
std::optional<Converted> without_graph(const ChangesAccountability::ReadPages& read);

}  // namespace steward::audit
