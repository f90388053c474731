#include "accountability/import/cyclonedx_xml.h"

#include <expat.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

constexpr std::string_view kXmlLists[] = {"ancestors",    "assemblies",
                                          "authors",      "commits",
                                          "components",   "compositions",
                                          "dependencies", "descendants",
                                          "formulation",  "hashes",
                                          "patches",      "services",
                                          "variants",     "externalReferences",
                                          "workflows",    "vulnerabilities",
                                          "properties",   "datasets"};

class XmlExcerpt {
 public:
  explicit XmlExcerpt(std::span<const std::string_view> members) : members_(members) {
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(
        parser_.get(),
        [](void* self, const char* name, const char** attributes) {
          static_cast<XmlExcerpt*>(self)->enter(name, attributes);
        },
        [](void* self, const char*) { static_cast<XmlExcerpt*>(self)->leave(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* text, int size) {
      Open& open = static_cast<XmlExcerpt*>(self)->open_.back();
      if (open.value != nullptr && open.value->is_object()) {
        open.text.append(text, static_cast<std::size_t>(size));
      }
    });
    // Entities could make much of little.
    XML_SetStartDoctypeDeclHandler(
        parser_.get(), [](void* self, const char*, const char*, const char*, int) {
          static_cast<XmlExcerpt*>(self)->refuse("has a DOCTYPE, which CycloneDX has not");
        });
  }

  Result<json> read(std::string_view text) {
    constexpr std::size_t kPieceBytes = 16 << 20;
    do {
      const std::string_view piece = text.substr(0, kPieceBytes);
      text.remove_prefix(piece.size());
      if (XML_Parse(parser_.get(), piece.data(), static_cast<int>(piece.size()),
                    text.empty() ? 1 : 0) == XML_STATUS_OK) {
        continue;
      }
      if (!refusal_.empty()) return bad_input(refusal_);
      return bad_input(fmt::format("is damaged, or not XML (line {}: {})",
                                   XML_GetCurrentLineNumber(parser_.get()),
                                   XML_ErrorString(XML_GetErrorCode(parser_.get()))));
    } while (!text.empty());
    return std::move(root_);
  }

 private:
  struct Open {
    json* value = nullptr;  // null: it is left out
    std::string text;
    std::vector<std::string> prefixes;  // that it binds to a namespace
  };

  // Expat's own handling of namespaces would refuse a whole file for a prefix that is not bound.
  std::vector<std::string> bind_prefixes(const char** attributes) {
    std::vector<std::string> prefixes;
    for (; *attributes != nullptr; attributes += 2) {
      std::string_view prefix = attributes[0];
      if (take_until(prefix, ':') != "xmlns") continue;
      namespaces_[prefixes.emplace_back(prefix)].emplace_back(attributes[1]);
    }
    return prefixes;
  }

  std::string_view namespace_of(std::string_view name) const {
    const std::size_t colon = name.find(':');
    const auto bound =
        namespaces_.find(colon == std::string_view::npos ? "" : name.substr(0, colon));
    return bound == namespaces_.end() || bound->second.empty() ? std::string_view()
                                                               : bound->second.back();
  }

  // CycloneDX's own extensions are not foreign.
  bool is_foreign(std::string_view name) {
    const std::string_view space = namespace_of(name);
    if (open_.empty()) own_namespace_ = space;
    return !space.empty() && space != own_namespace_ && !space.starts_with("http://cyclonedx.org/");
  }

  void refuse(std::string why) {
    refusal_ = std::move(why);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  bool is_wanted(std::string_view name) const { return std::ranges::count(members_, name) > 0; }

  json* place_of(std::string_view name) {
    if (open_.empty()) return &root_;
    json* const outer = open_.back().value;
    if (outer == nullptr) return nullptr;
    if (outer->is_array()) return &outer->emplace_back();
    if (name == "dependency" || name == "provides") {
      json& list = (*outer)[name == "provides" ? "provides" : "dependsOn"];
      if (!list.is_array()) list = json::array();
      return &list.emplace_back();
    }
    return is_wanted(name) ? &(*outer)[std::string(name)] : nullptr;
  }

  void enter(std::string_view name, const char** attributes) {
    std::vector<std::string> prefixes = bind_prefixes(attributes);
    const bool is_left_out = is_foreign(name);
    name.remove_prefix(name.rfind(':') + 1);
    if (open_.empty() && name != "bom") {
      refuse(
          fmt::format("is XML, and no CycloneDX (it begins with <{}>); SPDX is read as JSON or "
                      "tag-value",
                      clean_name(name.substr(0, 40))));
    }
    if (open_.size() >= kMaxJsonDepth)
      refuse(fmt::format("is nested more than {} deep", kMaxJsonDepth));
    json* const value = is_left_out ? nullptr : place_of(name);
    open_.push_back({value, {}, std::move(prefixes)});
    if (value == nullptr) return;
    const bool is_list = open_.size() > 1 && std::ranges::count(kXmlLists, name) > 0;
    if (is_list && value->is_array()) return;  // it comes a second time
    *value = is_list ? json::array() : json::object();
    for (; !is_list && *attributes != nullptr; attributes += 2) {
      if (is_wanted(attributes[0])) (*value)[attributes[0]] = attributes[1];
    }
  }

  void leave() {
    const Open open = std::move(open_.back());
    open_.pop_back();
    for (const std::string& prefix : open.prefixes) namespaces_[prefix].pop_back();
    if (open.value == nullptr || open.text.find_first_not_of(" \t\n") == std::string::npos) return;
    (open.value->empty() ? *open.value : (*open.value)["content"]) = open.text;
  }

  std::span<const std::string_view> members_;
  // The text is UTF-8 by now, whatever it says of itself.
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_{XML_ParserCreate("UTF-8"),
                                                                        &XML_ParserFree};
  json root_;
  std::vector<Open> open_;                                                   // the outermost first
  std::map<std::string, std::vector<std::string>, std::less<>> namespaces_;  // by prefix, as nested
  std::string own_namespace_;
  std::string refusal_;
};

}  // namespace

Result<json> cyclonedx_xml_excerpt(std::string_view text,
                                   std::span<const std::string_view> members) {
  return XmlExcerpt(members).read(text);
}

}  // namespace steward::accountability
