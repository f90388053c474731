// CycloneDX in XML says the same as in JSON, so one reader serves both.
#pragma once

#include <nlohmann/json.hpp>
#include <span>
#include <string_view>

#include "common/result.h"

namespace steward::accountability {

// As json_excerpt() would give the same document; but a reference is an object with `ref`, and an
// element's text beside attributes is its `content`.
Result<nlohmann::json> cyclonedx_xml_excerpt(std::string_view text,
                                             std::span<const std::string_view> members);

}  // namespace steward::accountability
