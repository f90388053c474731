// Finds the keys that a file writes twice, in bounded memory. It keeps the hashes of the names, and
// lists the names several times if their hashes do not fit at once.
#pragma once

#include <cstddef>
#include <functional>

#include "cli/import/findings.h"
#include "common/result.h"

namespace steward::cli::importing {

using NameVisitor = std::function<void(const Bytes& name)>;

inline constexpr std::size_t kMostHashesOfNames = 4 << 20;

// Each call of `list` visits the same names. If many keys are repeated, it reports only some.
Status find_repeated_keys(const std::function<Status(const NameVisitor&)>& list, Findings& findings,
                          std::size_t most_hashes = kMostHashesOfNames);

}  // namespace steward::cli::importing
