// The commands of Redis 7.0 that Steward does not have.
#pragma once

#include <string_view>

namespace steward::kv {

// `name` is in lower case, and is "client|kill" for a subcommand.
bool is_unsupported(std::string_view name);

}  // namespace steward::kv
