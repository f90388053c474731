// SPDX 3: one list of elements of all kinds, which name each other by IRIs that hold across files.

#include <algorithm>

#include "accountability/import/alias.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/sbom.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

// All that is looked at: the rest of a document is not kept.
constexpr std::string_view kSpdx3Members[] = {"type",
                                              "@type",
                                              "spdxId",
                                              "@id",
                                              "name",
                                              "from",
                                              "to",
                                              "relationshipType",
                                              "completeness",
                                              "software_packageVersion",
                                              "software_packageUrl",
                                              "software_snippetFromFile",
                                              "verifiedUsing",
                                              "hashValue",
                                              "externalIdentifier",
                                              "identifier",
                                              "suppliedBy",
                                              "originatedBy",
                                              "rootElement",
                                              "element",
                                              "@graph",
                                              "predicate"};
constexpr std::string_view kSpdx3Lists[] = {"@graph"};

constexpr std::string_view kSpdx3Artifacts[] = {
    "software_Package",       "software_File", "software_Snippet", "ai_AIPackage", "build_Build",
    "dataset_DatasetPackage", "Tool"};
constexpr std::string_view kSpdx3Agents[] = {"Person", "Organization", "SoftwareAgent", "Agent"};

// `from` rests on each of `to`.
constexpr std::string_view kSpdx3Forward[] = {"contains",
                                              "dependsOn",
                                              "descendantOf",
                                              "hasAddedFile",
                                              "hasDataFile",
                                              "hasDependencyManifest",
                                              "hasDistributionArtifact",
                                              "hasDynamicLink",
                                              "hasHost",
                                              "hasInput",
                                              "hasMetadata",
                                              "hasOptionalComponent",
                                              "hasOptionalDependency",
                                              "hasPrerequisite",
                                              "hasProvidedDependency",
                                              "hasStaticLink",
                                              "hasTest",
                                              "hasTestCase",
                                              "modifiedBy",
                                              "patchedBy",
                                              "testedOn",
                                              "trainedOn",
                                              "usesTool",
                                              "expandsTo"};
constexpr std::string_view kSpdx3Backward[] = {
    "ancestorOf", "configures", "copiedTo",  "expandsTo", "generates", "hasDistributionArtifact",
    "hasOutput",  "hasVariant", "packagedBy"};
// The specification's other types, through which nothing becomes part of anything.
constexpr std::string_view kSpdx3Skipped[] = {"affects",
                                              "amendedBy",
                                              "availableFrom",
                                              "coordinatedBy",
                                              "delegatedTo",
                                              "describes",
                                              "doesNotAffect",
                                              "exploitCreatedBy",
                                              "fixedBy",
                                              "fixedIn",
                                              "foundBy",
                                              "hasAssessmentFor",
                                              "hasAssociatedVulnerability",
                                              "hasConcludedLicense",
                                              "hasDeclaredLicense",
                                              "hasDeletedFile",
                                              "hasDocumentation",
                                              "hasEvidence",
                                              "hasExample",
                                              "hasRequirement",
                                              "hasSpecification",
                                              "invokedBy",
                                              "other",
                                              "publishedBy",
                                              "reportedBy",
                                              "republishedBy",
                                              "serializedInArtifact",
                                              "underInvestigationFor"};

// Some tools write dependsOn as DEPENDS_ON.
std::string spelled_as_in(std::span<const std::string_view> known, const std::string& word) {
  const auto letters_of = [](std::string_view text) {
    std::string letters = lower(text);
    std::erase_if(letters, [](char c) { return c == '_' || c == '-'; });
    return letters;
  };
  if (std::ranges::count(known, word) > 0) return word;
  const auto found = std::ranges::find(known, letters_of(word), letters_of);
  return found == known.end() ? word : std::string(*found);
}

class Spdx3 {
 public:
  void take(const json& element) {
    std::string type = text_at(element, "type");
    if (type.empty()) type = text_at(element, "@type");
    if (std::ranges::count(kSpdx3Artifacts, type) > 0) add(type, element);
    if (std::ranges::count(kSpdx3Agents, type) > 0)
      agents_[id_of(element)] = text_at(element, "name");
    if (element.contains("identifier") || element.contains("hashValue")) {
      identifiers_[id_of(element)] = identifier_in(element);
    }
    if (element.contains("relationshipType")) relate(element);
    for (const json& inner : list_at(element, "element")) take(inner);
    if (type != "SpdxDocument" && type != "software_Sbom" && type != "Bom") return;
    // Those that are collections themselves are no component, and so no product.
    for (const json& root : list_at(element, "rootElement")) {
      sbom_.products.push_back(sbom_.reference(named(root)));
    }
    sbom_.references.emplace(id_of(element), sbom_.self);
    collections_.push_back(sbom_.reference(id_of(element)));
    if (sbom_.name.empty()) sbom_.name = text_at(element, "name");
  }

  Sbom finish() {
    for (const auto& [component, id] : identified_) {
      Component& one = sbom_.components[component];
      const auto known = identifiers_.find(id);
      if (known == identifiers_.end())
        sbom_.unknown(one.reference, "an identifier that is only named");
      identify(one, known == identifiers_.end() ? id : known->second);
    }
    for (const auto& [component, agent] : parties_) {
      const auto known = agents_.find(agent);
      if (known == agents_.end() && agent.ends_with("NoAssertionElement")) continue;
      sbom_.components[component].add_party(known == agents_.end() ? agent : known->second);
    }
    std::ranges::sort(collections_);
    std::erase_if(sbom_.products, [this](Sbom::Reference one) {
      return std::ranges::binary_search(collections_, one);
    });
    sbom_.has_iris = true;
    sbom_.notes.format = "SPDX 3";
    return std::move(sbom_);
  }

 private:
  static std::string id_of(const json& element) {
    return text_at(element, element.contains("spdxId") ? "spdxId" : "@id");
  }

  static std::string identifier_in(const json& element) {
    return text_at(element, element.contains("identifier") ? "identifier" : "hashValue");
  }

  static void identify(Component& component, const std::string& identifier) {
    component.add_purl(identifier);
    component.add_cpe(identifier);
    if (identifier.find(':') == std::string::npos) component.add_checksum(identifier);
  }

  // An element may stand in the place of its name.
  std::string named(const json& value) {
    if (value.is_string()) return value.get<std::string>();
    take(value);
    return id_of(value);
  }

  void add(const std::string& type, const json& element) {
    const std::string id = id_of(element);
    Component one;
    one.reference = id.empty() ? sbom_.new_reference() : sbom_.reference(id);
    one.package = text_at(element, "name");
    one.version = text_at(element, "software_packageVersion");
    one.is_listed = type != "Tool" && type != "build_Build";
    if (one.package.empty() && !one.is_listed) one.package = id.empty() ? type : id;
    one.is_file = type == "software_File" || type == "software_Snippet";
    one.add_purl(text_at(element, "software_packageUrl"));
    const std::size_t place = sbom_.components.size();
    for (const char* list : {"externalIdentifier", "verifiedUsing"}) {
      for (const json& identifier : list_at(element, list)) {
        if (identifier.is_string()) identified_.emplace_back(place, identifier.get<std::string>());
        identify(one, identifier_in(identifier));
      }
    }
    add_alias(one.aliases, {id, ""});
    const Sbom::Reference added = one.reference;
    sbom_.add(std::move(one), id.empty() ? type : id);
    for (const char* role : {"suppliedBy", "originatedBy"}) {
      for (const json& agent : list_at(element, role)) parties_.emplace_back(place, named(agent));
    }
    for (const json& file : list_at(element, "software_snippetFromFile")) {
      sbom_.links.push_back({sbom_.reference(named(file)), added, /*is_part=*/true});
    }
  }

  void relate(const json& relationship) {
    std::string type = text_at(relationship, "relationshipType");
    type = spelled_as_in(kSpdx3Skipped,
                         spelled_as_in(kSpdx3Backward, spelled_as_in(kSpdx3Forward, type)));
    const bool forward = std::ranges::count(kSpdx3Forward, type) > 0;
    const bool backward = std::ranges::count(kSpdx3Backward, type) > 0;
    const Sbom::Reference from = sbom_.reference(named(member(relationship, "from")));
    if (!forward && !backward && std::ranges::count(kSpdx3Skipped, type) == 0) {
      for (const json& to : list_at(relationship, "to")) {  // The link may point either way.
        sbom_.incomplete.push_back(sbom_.reference(named(to)));
      }
      return sbom_.unknown(from, type.empty() ? "no type" : type);
    }
    const std::string completeness = lower(text_at(relationship, "completeness"));
    if (forward && !completeness.empty() && completeness != "complete") {
      sbom_.unknown(from, "completeness " + completeness);
    }
    for (const json& one : list_at(relationship, "to")) {
      const std::string to = named(one);
      if (type == "describes") {
        sbom_.products.push_back(sbom_.reference(to));
        ++sbom_.notes.followed;
      } else if ((!forward && !backward) || to.ends_with("NoneElement")) {
        sbom_.skip(forward || backward ? "NoneElement" : type);
      } else if (to.ends_with("NoAssertionElement")) {
        sbom_.unknown(forward ? from : sbom_.self, "NoAssertionElement");
      } else {
        if (forward)
          sbom_.links.push_back({from, sbom_.reference(to), /*is_part=*/type == "contains"});
        if (backward) sbom_.link(sbom_.reference(to), from);
      }
    }
  }

  Sbom sbom_;
  std::map<std::string, std::string> agents_;                 // their names
  std::vector<std::pair<std::size_t, std::string>> parties_;  // components, and agents
  std::map<std::string, std::string> identifiers_;  // those that are elements, by their ids
  std::vector<std::pair<std::size_t, std::string>> identified_;  // components, and such ids
  std::vector<Sbom::Reference> collections_;
};

}  // namespace

Result<Sbom> read_spdx3(std::string_view text) {
  Spdx3 reader;
  const auto take = [&reader](auto, const json& element) {
    reader.take(element);
    return Status();
  };
  const auto root = json_excerpt(text, kSpdx3Members, {kSpdx3Lists, take});
  if (!root) return root.error();
  return reader.finish();
}

}  // namespace steward::accountability
