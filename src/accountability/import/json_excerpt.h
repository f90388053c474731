// Of a JSON document, what an importer reads. All of it would take ten times its text, and most of
// an SBOM is checksums, licences and evidence.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <string_view>

#include "common/result.h"

namespace steward::accountability {

inline constexpr std::size_t kMaxJsonDepth = 1000;

// The long lists of a document are not kept: each element is handed over when it is whole. They are
// the members with these names of the document, or of an object in it.
struct JsonLists {
  std::span<const std::string_view> names;
  std::function<Status(std::string_view list, const nlohmann::json& element)> take;
};

// Objects have only these `members`; all, if none are given. kBadInput if `text` is no JSON,
// kTooLarge beyond kMaxJsonDepth.
Result<nlohmann::json> json_excerpt(std::string_view text,
                                    std::span<const std::string_view> members,
                                    const JsonLists& lists = {});

// The first of `names` that the document, or an object in it, has as a member; or empty.
std::string_view first_member(std::string_view text, std::span<const std::string_view> names);

// Null, nothing and an empty text where there is no such member, or not of this kind.
const nlohmann::json& member(const nlohmann::json& object, std::string_view name);
std::span<const nlohmann::json> list_at(const nlohmann::json& object, std::string_view name);
std::string text_at(const nlohmann::json& object, std::string_view name);  // of a number, too

}  // namespace steward::accountability
