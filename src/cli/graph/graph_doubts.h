// The part of an answer of `steward graph` that says how its question was understood: how the list
// was read, which of its lines were not understood, which of its entries are absent, and which
// items are possibly affected.
#pragma once

#include <cstddef>
#include <nlohmann/json_fwd.hpp>

#include "accountability/verdicts.h"
#include "cli/graph/graph_bad.h"

namespace steward::cli {

// These two leave out the items that are affected anyway. The JSON field is absent without any.
void print_near_matches(const accountability::Catalogue& catalogue,
                        const accountability::Verdicts& verdicts, const Bad& bad, std::size_t most);
void add_near_matches(const accountability::Catalogue& catalogue,
                      const accountability::Verdicts& verdicts, const Bad& bad,
                      nlohmann::json& answer);

// These two do nothing without a list.
void print_list(const Bad& bad, std::size_t most);
void add_list(const Bad& bad, nlohmann::json& answer);

}  // namespace steward::cli
