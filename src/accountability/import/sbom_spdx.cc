// SPDX 2. Tag-value is turned into the elements that JSON has.

#include <fmt/format.h>

#include <algorithm>

#include "accountability/import/alias.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/sbom.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

// All that is looked at: the rest of a document is not kept.
constexpr std::string_view kSpdxMembers[] = {"SPDXID",
                                             "spdxElementId",
                                             "relatedSpdxElement",
                                             "relationshipType",
                                             "name",
                                             "fileName",
                                             "checksums",
                                             "checksumValue",
                                             "versionInfo",
                                             "supplier",
                                             "originator",
                                             "externalRefs",
                                             "referenceLocator",
                                             "hasFiles",
                                             "snippetFromFile",
                                             "packages",
                                             "files",
                                             "snippets",
                                             "relationships",
                                             "externalDocumentRefs",
                                             "externalDocumentId",
                                             "spdxDocument",
                                             "documentDescribes",
                                             "documentNamespace",
                                             "spdxVersion",
                                             "sbom",
                                             "predicate",
                                             "sourceInfo"};

constexpr std::string_view kSpdxLists[] = {"packages", "files", "snippets", "relationships"};

// The first rests on the second.
constexpr std::string_view kSpdxForward[] = {"CONTAINS",
                                             "COPY_OF",
                                             "DEPENDS_ON",
                                             "DESCENDANT_OF",
                                             "DISTRIBUTION_ARTIFACT",
                                             "DYNAMIC_LINK",
                                             "EXPANDED_FROM_ARCHIVE",
                                             "FILE_MODIFIED",
                                             "GENERATED_FROM",
                                             "HAS_PREREQUISITE",
                                             "STATIC_LINK",
                                             "VARIANT_OF"};
// The second on the first. Tests and tools run where it is built; what is optional is there, or it
// would not be listed.
constexpr std::string_view kSpdxBackward[] = {
    "ANCESTOR_OF",      "BUILD_DEPENDENCY_OF",    "BUILD_TOOL_OF",
    "CONTAINED_BY",     "DATA_FILE_OF",           "DEPENDENCY_MANIFEST_OF",
    "DEPENDENCY_OF",    "DEV_DEPENDENCY_OF",      "DEV_TOOL_OF",
    "FILE_ADDED",       "FILE_MODIFIED",          "GENERATES",
    "METAFILE_OF",      "OPTIONAL_COMPONENT_OF",  "OPTIONAL_DEPENDENCY_OF",
    "PACKAGE_OF",       "PATCH_APPLIED",          "PATCH_FOR",
    "PREREQUISITE_FOR", "PROVIDED_DEPENDENCY_OF", "RUNTIME_DEPENDENCY_OF",
    "TEST_CASE_OF",     "TEST_DEPENDENCY_OF",     "TEST_OF",
    "TEST_TOOL_OF",     "EXPANDED_FROM_ARCHIVE"};
// The specification's other types, through which nothing becomes part of anything.
constexpr std::string_view kSpdxSkipped[] = {
    "AMENDS",           "DESCRIBED_BY", "DESCRIBES", "DOCUMENTATION_OF",
    "EXAMPLE_OF",       "FILE_DELETED", "OTHER",     "REQUIREMENT_DESCRIPTION_FOR",
    "SPECIFICATION_FOR"};

class Spdx2 {
 public:
  Spdx2() { sbom_.references.emplace("SPDXRef-DOCUMENT", sbom_.self); }

  // An element of one of kSpdxLists.
  Status take(std::string_view list, const json& element) {
    if (list != "relationships") return add(list, element);
    std::string type = text_at(element, "relationshipType");
    for (char& c : type) c = c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
    relate(text_at(element, "spdxElementId"), type, text_at(element, "relatedSpdxElement"));
    return {};
  }

  // What is left of the document.
  Result<Sbom> finish(const json& bom, const char* format) {
    const std::string version = text_at(bom, "spdxVersion");
    if (!version.starts_with("SPDX-2.")) {
      return bad_input("is not an SPDX document (its spdxVersion is \"" + clean_name(version) +
                       "\")");
    }
    for (const json& one : list_at(bom, "documentDescribes")) {
      if (one.is_string()) relate("SPDXRef-DOCUMENT", "DESCRIBES", one.get<std::string>());
    }
    for (const json& other : list_at(bom, "externalDocumentRefs")) {
      sbom_.external[text_at(other, "externalDocumentId")] = text_at(other, "spdxDocument") + "#";
    }
    for (const auto& [id, prefix] : sbom_.external) {
      const auto used = sbom_.references.lower_bound(id + ":");
      if (used != sbom_.references.end() && used->first.starts_with(id + ":")) continue;
      if (!sbom_.references.contains(id)) sbom_.skip("other documents that no relationship names");
    }
    sbom_.name = text_at(bom, "name");
    const std::string space = text_at(bom, "documentNamespace");
    if (!space.empty()) sbom_.prefix = space + "#";
    sbom_.notes.format = format;
    return std::move(sbom_);
  }

 private:
  Status add(std::string_view list, const json& element) {
    const char* const name_field = list == "files" ? "fileName" : "name";
    const std::string id = text_at(element, "SPDXID");
    Component one;
    one.package = text_at(element, name_field);
    one.reference = id.empty() ? sbom_.new_reference() : sbom_.reference(id);
    one.is_file = list != "packages";
    one.version = text_at(element, "versionInfo");
    if (one.version == "NOASSERTION") one.version.clear();
    for (const json& external : list_at(element, "externalRefs")) {
      const std::string locator = text_at(external, "referenceLocator");
      one.add_purl(locator);
      one.add_cpe(locator);
    }
    constexpr std::string_view kBuiltFrom = "built package from:";  // as Trivy says it
    const std::string source = text_at(element, "sourceInfo");
    if (source.starts_with(kBuiltFrom)) one.add_source(source.substr(kBuiltFrom.size()));
    for (const json& sum : list_at(element, "checksums")) {
      one.add_checksum(text_at(sum, "checksumValue"));
    }
    for (const char* role : {"supplier", "originator"}) one.add_party(text_at(element, role));
    add_alias(one.aliases, {id, ""});
    sbom_.add(std::move(one), id);
    for (const json& file : list_at(element, "hasFiles")) {
      if (!file.is_string()) return bad_input("a hasFiles holds what is not text");
      relate(id, "CONTAINS", file.get<std::string>());
    }
    if (list == "snippets") relate(text_at(element, "snippetFromFile"), "CONTAINS", id);
    return {};
  }

  void relate(const std::string& first, const std::string& type, const std::string& second) {
    const bool forward = std::ranges::count(kSpdxForward, type) > 0;
    const bool backward = std::ranges::count(kSpdxBackward, type) > 0;
    if (forward) link(first, type, second);
    if (backward) link(second, type, first);
    if (forward || backward) return;
    const bool describes = type == "DESCRIBES" && first.starts_with("SPDXRef-DOCUMENT");
    const bool is_described = type == "DESCRIBED_BY" && second.starts_with("SPDXRef-DOCUMENT");
    if (std::ranges::count(kSpdxSkipped, type) == 0) {
      sbom_.incomplete.push_back(sbom_.reference(second));  // The link may point either way.
      return sbom_.unknown(sbom_.reference(first), type.empty() ? "no type" : type);
    }
    if (!describes && !is_described) return sbom_.skip(type);
    sbom_.products.push_back(sbom_.reference(describes ? second : first));
    ++sbom_.notes.followed;
  }

  void link(const std::string& who, const std::string& type, const std::string& what) {
    if (who == "NONE" || what == "NONE") return sbom_.skip("NONE");
    if (who == "NOASSERTION") {
      ++sbom_.notes.unknown["NOASSERTION"];
    } else if (what == "NOASSERTION") {
      sbom_.unknown(sbom_.reference(who), "NOASSERTION");
      if (type == "DEPENDS_ON") sbom_.open.push_back(sbom_.reference(who));
    } else {
      sbom_.links.push_back(
          {sbom_.reference(who), sbom_.reference(what), /*is_part=*/type.starts_with("CONTAIN")});
    }
  }

  Sbom sbom_;
};

class TagValue {
 public:
  Result<Sbom> read(std::string_view text) {
    for (std::uint64_t number = 1; !text.empty(); ++number) {
      std::string_view value = text;
      const std::string_view line = trim(take_until(text, '\n'));
      if (line.empty() || line[0] == '#') continue;
      const auto wrong = [number](const std::string& what) {
        return bad_input(fmt::format("line {}: {}", number, what));
      };
      if (line.find(':') == std::string_view::npos) return wrong("is no \"Tag: value\"");
      const std::string tag = lower(trim(take_until(value, ':')));
      if (trim(line.substr(line.find(':') + 1)).starts_with("<text>")) {
        const std::size_t end = value.find("</text>");
        if (end == std::string_view::npos) return wrong("a <text> is not closed");
        text = value.substr(end);
        (void)take_until(text, '\n');
        number += static_cast<std::uint64_t>(std::ranges::count(value.substr(0, end), '\n'));
        value = trim(value.substr(0, end)).substr(6);
      } else {
        value = take_until(value, '\n');
      }
      if (Status status = take(tag, trim(value)); !status) return wrong(status.error().message);
    }
    if (Status status = begin(""); !status) return status.error();
    return reader_.finish(document_, "SPDX tag-value");
  }

 private:
  // Ends the element before it. Files behind a package are that one's.
  Status begin(std::string_view list) {
    const std::string id = text_at(element_, "SPDXID");
    Status status = list_.empty() ? Status() : reader_.take(list_, element_);
    if (list_ == "packages") package_ = id;
    if (status && list_ == "files" && !package_.empty()) status = relate(package_, "CONTAINS", id);
    list_ = list;
    element_ = json::object();
    return status;
  }

  Status relate(std::string_view first, std::string_view type, std::string_view second) {
    return reader_.take(
        "relationships",
        {{"spdxElementId", first}, {"relationshipType", type}, {"relatedSpdxElement", second}});
  }

  Status take(const std::string& tag, std::string_view value) {
    constexpr std::pair<std::string_view, const char*> kOfElement[] = {
        {"packagename", "name"},
        {"filename", "fileName"},
        {"snippetname", "name"},
        {"spdxid", "SPDXID"},
        {"snippetspdxid", "SPDXID"},
        {"packageversion", "versionInfo"},
        {"packagesupplier", "supplier"},
        {"packageoriginator", "originator"},
        {"snippetfromfilespdxid", "snippetFromFile"},
        {"packagesourceinfo", "sourceInfo"}};
    const Status begun = tag == "packagename"     ? begin("packages")
                         : tag == "filename"      ? begin("files")
                         : tag == "snippetspdxid" ? begin("snippets")
                                                  : Status();
    for (const auto& [known, name] : kOfElement) {
      if (tag == known) element_[name] = value;
    }
    if (tag == "spdxversion") document_["spdxVersion"] = value;
    if (tag == "documentname") document_["name"] = value;
    if (tag == "documentnamespace") document_["documentNamespace"] = value;
    if (tag == "packagechecksum" || tag == "filechecksum") {
      element_["checksums"].push_back({{"checksumValue", value}});
    }
    if (tag != "relationship" && tag != "externalref" && tag != "externaldocumentref") return begun;
    const std::vector<std::string_view> words = parts_of(value, " \t");
    if (words.size() < (tag == "externaldocumentref" ? 2U : 3U)) return bad_input("is cut off");
    if (tag == "relationship") return relate(words[0], words[1], words[2]);
    if (tag == "externalref") {
      element_["externalRefs"].push_back({{"referenceLocator", words[2]}});
    } else {
      document_["externalDocumentRefs"].push_back(
          {{"externalDocumentId", words[0]}, {"spdxDocument", words[1]}});
    }
    return {};
  }

  Spdx2 reader_;
  json document_ = json::object();
  json element_ = json::object();
  std::string_view list_;  // that it is of; empty: of none
  std::string package_;
};

}  // namespace

Result<Sbom> read_spdx_json(std::string_view text) {
  Spdx2 reader;
  const auto take = [&reader](auto list, const json& one) { return reader.take(list, one); };
  const auto root = json_excerpt(text, kSpdxMembers, {kSpdxLists, take});
  if (!root) return root.error();
  // As GitHub exports it, and as attestations have it.
  for (const char* wrapper : {"sbom", "predicate"}) {
    if (root->contains(wrapper)) return reader.finish(member(*root, wrapper), "SPDX");
  }
  return reader.finish(*root, "SPDX");
}

Result<Sbom> read_spdx_tag_value(std::string_view text) { return TagValue().read(text); }

}  // namespace steward::accountability
