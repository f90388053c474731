// SPDX 3: one list of elements of all kinds, which name each other by IRIs that hold across files.

#include <algorithm>

#include "accountability/alias.h"
#include "accountability/json_excerpt.h"
#include "accountability/sbom.h"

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

class Spdx3 {
 public:
  void take(const json& element) {
    std::string type = text_at(element, "type");
    if (type.empty()) type = text_at(element, "@type");
    if (std::ranges::count(kSpdx3Artifacts, type) > 0) add(type, element);
    if (std::ranges::count(kSpdx3Agents, type) > 0)
      agents_[id_of(element)] = text_at(element, "name");
    if (element.contains("relationshipType")) relate(element);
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
    if (one.package.empty()) one.package = id.empty() ? type : id;
    one.version = text_at(element, "software_packageVersion");
    one.is_listed = type != "Tool" && type != "build_Build";
    one.is_file = type == "software_File" || type == "software_Snippet";
    one.add_purl(text_at(element, "software_packageUrl"));
    for (const json& external : list_at(element, "externalIdentifier")) {
      one.add_purl(text_at(external, "identifier"));
      one.add_cpe(text_at(external, "identifier"));
    }
    for (const json& hash : list_at(element, "verifiedUsing")) {
      one.add_checksum(text_at(hash, "hashValue"));
    }
    add_alias(one.aliases, {id, ""});
    const Sbom::Reference added = one.reference;
    const std::size_t place = sbom_.components.size();
    sbom_.components.push_back(std::move(one));
    for (const char* role : {"suppliedBy", "originatedBy"}) {
      for (const json& agent : list_at(element, role)) parties_.emplace_back(place, named(agent));
    }
    for (const json& file : list_at(element, "software_snippetFromFile")) {
      sbom_.link(sbom_.reference(named(file)), added);
    }
  }

  void relate(const json& relationship) {
    const std::string type = text_at(relationship, "relationshipType");
    const bool forward = std::ranges::count(kSpdx3Forward, type) > 0;
    const bool backward = std::ranges::count(kSpdx3Backward, type) > 0;
    const Sbom::Reference from = sbom_.reference(named(member(relationship, "from")));
    const std::string completeness = text_at(relationship, "completeness");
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
        if (forward) sbom_.link(from, sbom_.reference(to));
        if (backward) sbom_.link(sbom_.reference(to), from);
      }
    }
  }

  Sbom sbom_;
  std::map<std::string, std::string> agents_;                 // their names
  std::vector<std::pair<std::size_t, std::string>> parties_;  // components, and agents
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
