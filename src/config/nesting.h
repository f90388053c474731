// The TOML parser goes down its stack for each part of a dotted key, without a limit. So the text
// is looked at before it gets there.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace steward::config {

// Parts of one key, and lists and tables in each other. Cluster files have three.
inline constexpr std::size_t kMaxNesting = 16;

// The first line, from 1, that has more. Exact up to the first mistake in `toml`, where the parser
// stops.
std::optional<std::size_t> line_nested_too_deeply(std::string_view toml);

}  // namespace steward::config
