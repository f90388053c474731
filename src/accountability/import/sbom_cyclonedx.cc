#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "accountability/import/alias.h"
#include "accountability/import/cyclonedx_xml.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/sbom.h"
#include "common/escapes.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

// All that is looked at: the rest of a document is not kept.
constexpr std::string_view kCycloneMembers[] = {"name",
                                                "version",
                                                "bom-ref",
                                                "ref",
                                                "purl",
                                                "cpe",
                                                "group",
                                                "type",
                                                "url",
                                                "content",
                                                "hashes",
                                                "supplier",
                                                "manufacturer",
                                                "manufacture",
                                                "provider",
                                                "publisher",
                                                "author",
                                                "authors",
                                                "email",
                                                "components",
                                                "services",
                                                "dependencies",
                                                "dependsOn",
                                                "provides",
                                                "pedigree",
                                                "ancestors",
                                                "descendants",
                                                "variants",
                                                "commits",
                                                "patches",
                                                "compositions",
                                                "aggregate",
                                                "assemblies",
                                                "externalReferences",
                                                "formulation",
                                                "workflows",
                                                "vulnerabilities",
                                                "metadata",
                                                "component",
                                                "tools",
                                                "bomFormat",
                                                "serialNumber",
                                                "predicate",
                                                "properties",
                                                "value",
                                                "modelCard",
                                                "modelParameters",
                                                "datasets"};

constexpr std::string_view kCycloneLists[] = {"components",   "services",    "dependencies",
                                              "compositions", "formulation", "vulnerabilities"};

// npm's generator nests packages by the folders in which they are installed. Only a bundled one
// came in the archive of the package around it.
bool is_only_installed_within(const json& inner, const json& outer) {
  const auto is_of_npm = [](const json& one) {
    return text_at(one, "purl").starts_with("pkg:npm/");
  };
  const auto says_bundled = [](const json& property) {
    return text_at(property, "name") == "cdx:npm:package:bundled" &&
           text_at(property, property.contains("value") ? "value" : "content") == "true";
  };
  return is_of_npm(inner) && is_of_npm(outer) &&
         std::ranges::none_of(list_at(inner, "properties"), says_bundled);
}

class CycloneDx {
 public:
  using Reference = Sbom::Reference;

  // An element of one of kCycloneLists.
  Status take(std::string_view list, const json& element) {
    if (list == "dependencies") return add_dependency(element);
    if (list == "compositions") add_composition(element);
    if (list == "vulnerabilities") sbom_.skip("vulnerabilities");
    if (list == "formulation") {
      sbom_.skip("workflows", list_at(element, "workflows").size());
      return add_parts(element, sbom_.self);
    }
    if (list != "components" && list != "services") return {};
    const auto added = add(element, true);
    return added ? Status() : added.error();
  }

  // What is left of the document.
  Result<Sbom> finish(const json& bom, const char* format) {
    for (const std::string_view list : kCycloneLists) {
      for (const json& element : list_at(bom, list)) {
        if (Status status = take(list, element); !status) return status.error();
      }
    }
    const json& metadata = member(bom, "metadata");
    if (const json& product = member(metadata, "component"); product.is_object()) {
      const auto added = add(product, true, metadata);
      if (!added) return added.error();
      sbom_.products.push_back(*added);
    }
    if (!member(metadata, "tools").empty()) sbom_.skip("tools that wrote the SBOM");
    add_external(bom, sbom_.self);
    const std::string serial = text_at(bom, "serialNumber");
    const std::string version = text_at(bom, "version");
    if (!serial.empty()) {
      sbom_.prefix = fmt::format("urn:cdx:{}/{}#", lower(serial.substr(serial.rfind(':') + 1)),
                                 version.empty() ? "1" : version);
    }
    sbom_.references.emplace("", sbom_.self);
    sbom_.lists_dependencies = true;
    sbom_.notes.format = format;
    return std::move(sbom_);
  }

 private:
  // A link into another document is written as that has its prefix.
  Reference reference(std::string_view text) {
    if (text.empty()) return sbom_.new_reference();
    if (!text.starts_with("urn:cdx:")) return sbom_.reference(text);
    const std::string document = lower(take_until(text, '#'));
    return sbom_.reference(document + "#" + percent_decoded(text));
  }

  Reference reference_in(const json& value) {
    if (value.is_string()) return reference(trim(value.get_ref<const std::string&>()));
    return reference(text_at(value, "ref"));
  }

  static void add_parties(const json& from, Component& to) {
    const auto add_named = [&](std::string_view role) {
      for (const json& one : list_at(from, role)) {
        if (one.is_string()) to.add_party(trim(one.get_ref<const std::string&>()));
        const std::string name = text_at(one, "name");
        const std::string mail = text_at(one, "email");
        to.add_party(name.empty() || mail.empty() ? name + mail
                                                  : fmt::format("{} <{}>", name, mail));
      }
    };
    for (const char* role : {"supplier", "manufacturer", "manufacture", "provider", "publisher"}) {
      add_named(role);
    }
    if (from.contains("component")) return;  // the authors of the SBOM
    add_named("author");
    add_named("authors");
  }

  // A component or a service; `metadata` has more on the product.
  Result<Reference> add(const json& from, bool is_listed, const json& metadata = {}) {
    if (!from.is_object()) return bad_input("a component is no object");
    const std::string name = text_at(from, "name");
    const std::string group = text_at(from, "group");
    Component one;
    one.package = group.empty() || name.empty() ? name : group + "/" + name;
    one.version = text_at(from, "version");
    one.is_listed = is_listed;
    one.is_file = text_at(from, "type") == "file";
    const std::string purl = text_at(from, "purl");
    const std::string own = text_at(from, "bom-ref");
    one.add_purl(purl.empty() ? own : purl);
    one.add_cpe(text_at(from, "cpe"));
    for (const json& hash : list_at(from, "hashes")) {
      one.add_checksum(hash.is_string() ? hash.get<std::string>() : text_at(hash, "content"));
    }
    for (const json& property : list_at(from, "properties")) {
      const std::string value = text_at(property, property.contains("value") ? "value" : "content");
      one.add_cpe(value);
      if (text_at(property, "name").ends_with(":SrcName")) one.add_source(value);
    }
    if (!group.empty() && group[0] != '@') add_alias(one.aliases, {name, one.version});
    add_parties(from, one);
    add_parties(metadata, one);
    if (one.supplier.empty()) one.supplier = group;
    const std::string fallback = purl.empty() ? one.package + "=" + one.version : purl;
    const bool is_taken = own.empty() && !unnamed_.insert(fallback).second;
    const Reference added = one.reference = is_taken      ? sbom_.new_reference()
                                            : own.empty() ? sbom_.reference(fallback)
                                                          : reference(own);
    sbom_.add(std::move(one), own);
    add_external(from, added);
    // The dependency graph of CycloneDX 1.1 is an extension, which may stand within a component.
    for (const json& dependency : list_at(from, "dependencies")) {
      sbom_.link(added, reference_in(dependency));
      if (Status status = add_dependency(dependency); !status) return status.error();
    }
    for (const json& data :
         list_at(member(member(from, "modelCard"), "modelParameters"), "datasets")) {
      if (data.is_string() || data.contains("ref")) {
        sbom_.link(added, reference_in(data));
      } else {
        sbom_.skip("datasets that are no components");
      }
    }
    if (Status status = add_parts(from, added); !status) return status.error();
    if (Status status = add_pedigree(member(from, "pedigree"), added); !status)
      return status.error();
    return added;
  }

  // What it holds, or was built with.
  Status add_parts(const json& from, Reference whole) {
    for (const char* list : {"components", "services"}) {
      for (const json& part : list_at(from, list)) {
        const auto added = add(part, false);
        if (!added) return added.error();
        const bool is_part = whole != sbom_.self && !is_only_installed_within(part, from);
        sbom_.links.push_back({whole, *added, is_part});
      }
    }
    return {};
  }

  // Of variants it is not known which came from which.
  Status add_pedigree(const json& pedigree, Reference of) {
    for (const std::string_view list : {"ancestors", "descendants", "variants"}) {
      for (const json& relative : list_at(pedigree, list)) {
        const auto added = add(relative, false);
        if (!added) return added.error();
        if (list != "descendants") sbom_.link(of, *added);
        if (list != "ancestors") sbom_.link(*added, of);
      }
    }
    for (const char* list : {"commits", "patches"})
      sbom_.skip(list, list_at(pedigree, list).size());
    return {};
  }

  // Another SBOM says what it holds. One that is named by an address cannot be told from others.
  void add_external(const json& from, Reference of) {
    for (const json& external : list_at(from, "externalReferences")) {
      const std::string url = text_at(external, "url");
      if (text_at(external, "type") != "bom") {
        sbom_.skip("externalReferences");
      } else if (url.starts_with("urn:cdx:")) {
        sbom_.link(of, reference(url));
      } else {
        sbom_.unknown(of, "another SBOM, by its address");
      }
    }
  }

  Status add_dependency(const json& dependency) {
    const Reference who = reference_in(dependency);
    for (const json& what : list_at(dependency, "dependsOn")) {
      if (!what.is_string() && !what.contains("ref")) {
        return bad_input("a dependsOn holds what is not text");
      }
      sbom_.link(who, reference_in(what));
      if (Status status = what.is_object() ? add_dependency(what) : Status(); !status)
        return status;
    }
    // Who asks for a specification gets what implements it.
    for (const json& what : list_at(dependency, "provides")) sbom_.link(reference_in(what), who);
    return {};
  }

  void add_composition(const json& composition) {
    const std::string aggregate = text_at(composition, "aggregate");
    if (aggregate == "complete") return;
    if (aggregate.empty() || aggregate == "not_specified") {
      return sbom_.skip("composition not_specified");
    }
    const std::string kind = "composition " + aggregate;
    const auto assemblies = list_at(composition, "assemblies");
    const auto dependencies = list_at(composition, "dependencies");
    for (const json& one : assemblies) sbom_.unknown(reference_in(one), kind);
    for (const json& one : dependencies) {
      sbom_.unknown(sbom_.open.emplace_back(reference_in(one)), kind);
    }
    if (assemblies.empty() && dependencies.empty() && !composition.contains("vulnerabilities")) {
      sbom_.unknown(sbom_.self, kind);
    }
  }

  Sbom sbom_;
  std::set<std::string> unnamed_;  // what those without a bom-ref are called
};

}  // namespace

Result<Sbom> read_cyclonedx_json(std::string_view text) {
  CycloneDx reader;
  const auto take = [&reader](auto list, const json& one) { return reader.take(list, one); };
  const auto root = json_excerpt(text, kCycloneMembers, {kCycloneLists, take});
  if (!root) return root.error();
  const json& bom = root->contains("predicate") ? member(*root, "predicate") : *root;
  if (!is_same_word(text_at(bom, "bomFormat"), "CycloneDX")) {
    return bad_input("is not a CycloneDX document in JSON (it has no bomFormat)");
  }
  return reader.finish(bom, "CycloneDX");
}

Result<Sbom> read_cyclonedx_xml(std::string_view text) {
  const auto bom = cyclonedx_xml_excerpt(trim(text), kCycloneMembers);
  if (!bom) return bom.error();
  return CycloneDx().finish(*bom, "CycloneDX XML");
}

}  // namespace steward::accountability
