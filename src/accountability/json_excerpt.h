// Of a JSON document, what an importer reads. All of it would take ten times its text, and most of
// an SBOM is checksums, licences and evidence.
#pragma once

#include <nlohmann/json.hpp>
#include <span>
#include <string_view>

#include "common/result.h"

namespace steward::accountability {

inline constexpr std::size_t kMaxJsonDepth = 1000;

// Objects have only these `members`. Discarded if `text` is no JSON; kTooLarge beyond
// kMaxJsonDepth.
Result<nlohmann::json> json_excerpt(std::string_view text,
                                    std::span<const std::string_view> members);

}  // namespace steward::accountability
