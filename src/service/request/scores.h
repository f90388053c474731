// Scores as text, with the same result on every machine and in every locale.
#pragma once

#include <optional>

#include "common/bytes.h"

namespace steward::kv {

// As strtod, but it refuses white space, NaN, and numbers that are too large or too small.
std::optional<double> parse_score(BytesView text);
// Redis is more lenient with the end of a range: it may be empty, begin with white space, or be out
// of range.
std::optional<double> parse_score_bound(BytesView text);
// As "%.17g".
Bytes format_score(double score);

}  // namespace steward::kv
