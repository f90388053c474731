// The name under which the commands on streams read the history of a prefix. Other commands treat
// such a name like any other, so a key that was stored under one stays readable.
#pragma once

#include <optional>
#include <string_view>

#include "common/bytes.h"

namespace steward::kv {

inline constexpr BytesView kHistoryStream = "__history__:";

inline constexpr std::string_view kNameOfHistory =
    "ERR streams whose names begin with __history__: are the history of keys, which no command "
    "changes";

// Returns nullopt for the name of an ordinary stream.
inline std::optional<BytesView> prefix_of_history_stream(BytesView name) {
  if (!name.starts_with(kHistoryStream)) return std::nullopt;
  return name.substr(kHistoryStream.size());
}

}  // namespace steward::kv
