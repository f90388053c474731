// npm's package-lock.json. A package is referred to by the folder that it is installed in, and
// finds what it needs as Node.js does: in node_modules there, or in the nearest folder above.

#include <algorithm>

#include "accountability/import/alias.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/sbom.h"
#include "common/escapes.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

constexpr std::string_view kModules = "node_modules/";
constexpr std::size_t kMaxFolderBytes = 4096;

// As pairs of name and value; none if it is no object.
const json::object_t& members_at(const json& object, std::string_view name) {
  static const json::object_t kNone;
  const json& value = member(object, name);
  return value.is_object() ? value.get_ref<const json::object_t&>() : kNone;
}

std::string folder_of(std::string_view within, const std::string& name) {
  return std::string(within) + (within.empty() ? "" : "/") + std::string(kModules) + name;
}

// Version 1 nests them, and calls `requires` what later ones call `dependencies`.
void flatten(const json& package, const std::string& folder, json::object_t& packages) {
  if (folder.size() > kMaxFolderBytes) return;  // and is refused
  for (const auto& [name, inner] : members_at(package, "dependencies")) {
    const std::string inner_folder = folder_of(folder, name);
    std::string version = text_at(inner, "version");
    json& flat = packages[inner_folder] = {{"integrity", member(inner, "integrity")},
                                           {"peer", member(inner, "peer")},
                                           {"resolved", member(inner, "resolved")},
                                           {"dependencies", members_at(inner, "requires")}};
    if (const std::size_t at = version.rfind('@');
        version.starts_with("npm:") && at != version.npos) {
      flat["name"] = version.substr(4, at - 4);
      version.erase(0, at + 1);
    }
    flat["version"] = version;
    flatten(inner, inner_folder, packages);
  }
}

// npm installs the archive at this address, whatever name and version the entry gives. A registry's
// addresses end in /[@SCOPE/]NAME/-/NAME-VERSION.tgz.
void add_resolved(std::string_view address, Component& to) {
  constexpr std::string_view kArchive = ".tgz";
  const std::string path = percent_decoded(address.substr(0, address.find_first_of("?#")));
  if (!path.ends_with(kArchive)) return;
  const std::size_t dash = path.rfind("/-/");
  const std::vector<std::string_view> folders = parts_of(
      dash == std::string::npos ? to.package : std::string_view(path).substr(0, dash), "/");
  if (folders.empty()) return;
  std::string name(folders.back());
  const std::string_view file = std::string_view(path).substr(path.rfind('/') + 1);
  if (!file.starts_with(name + "-")) return;
  std::string_view version = file.substr(name.size() + 1);
  version.remove_suffix(kArchive.size());
  if (folders.size() > 1 && folders[folders.size() - 2].starts_with('@')) {
    name = std::string(folders[folders.size() - 2]) + "/" + name;
  }
  if (name == to.package && version == to.version) return;
  add_alias(to.aliases, {"resolved:" + name, std::string(version)});
}

class NpmLock {
 public:
  explicit NpmLock(const json::object_t& packages) : packages_(packages) {}

  Result<Sbom> read(const json& lock) {
    for (const auto& [folder, package] : packages_) {
      if (folder.size() > kMaxFolderBytes) {
        return bad_input("has a folder of more than " + std::to_string(kMaxFolderBytes) + " bytes");
      }
      if (member(package, "link") == true) continue;
      add(folder, folder.empty() && !package.contains("name") ? lock : package);
      for (const std::string_view list :
           {"dependencies", "devDependencies", "optionalDependencies", "peerDependencies"}) {
        for (const auto& [name, range] : members_at(package, list)) need(folder, list, name);
      }
    }
    sbom_.products.push_back(sbom_.reference(""));
    sbom_.notes.format = "npm's lock file";
    return std::move(sbom_);
  }

 private:
  void add(const std::string& folder, const json& package) {
    Component one;
    one.reference = sbom_.reference(folder);
    one.package = text_at(package, "name");
    if (one.package.empty()) {  // as its folder, which may be in that of a scope
      const std::size_t scope = folder.rfind("/@");
      const bool is_scoped =
          scope != std::string::npos && std::ranges::count(folder.substr(scope), '/') == 2;
      one.package = folder.substr((is_scoped ? scope : folder.rfind('/')) + 1);
    }
    if (one.package.empty()) one.package = "(project)";
    one.version = text_at(package, "version");
    one.add_purl("pkg:npm/" + one.package);
    add_resolved(text_at(package, "resolved"), one);
    const std::string integrity = text_at(package, "integrity");
    for (const std::string_view sum : parts_of(integrity, " ")) one.add_checksum(sum);
    if (one.package[0] == '@') one.supplier = one.package.substr(0, one.package.find('/'));
    sbom_.components.push_back(std::move(one));
  }

  void need(const std::string& folder, std::string_view list, const std::string& name) {
    for (std::string_view within = folder;;) {
      if (const auto found = packages_.find(folder_of(within, name)); found != packages_.end()) {
        const bool is_link = member(found->second, "link") == true;
        return sbom_.link(
            sbom_.reference(folder),
            sbom_.reference(is_link ? text_at(found->second, "resolved") : found->first));
      }
      if (within.empty()) break;
      const std::size_t slash = within.rfind('/');
      within = within.substr(0, slash == std::string_view::npos ? 0 : slash);
    }
    if (list == "dependencies") return sbom_.unknown(sbom_.reference(folder), "not in the file");
    sbom_.skip(std::string(list) + " that are not installed");
  }

  const json::object_t& packages_;
  Sbom sbom_;
};

// Version 1 lists neither the project's own dependencies nor the peer dependencies of any package.
void note_gaps_of_version_1(const json::object_t& packages, Sbom& sbom) {
  sbom.caveat = "version 1 of the lock file does not say which dependencies are direct";
  const auto is_peer = [](const auto& one) { return member(one.second, "peer") == true; };
  if (std::ranges::none_of(packages, is_peer)) return;
  for (const auto& [folder, package] : packages) {
    if (!folder.empty())
      sbom.unknown(sbom.reference(folder), "version 1 does not say who needs a peer");
  }
}

}  // namespace

Result<Sbom> read_npm_lock(std::string_view text) {
  const auto lock = json_excerpt(text, {});
  if (!lock) return lock.error();
  if (!lock->contains("lockfileVersion")) {
    return bad_input("is not a package-lock.json (it has no lockfileVersion)");
  }
  if (lock->contains("packages")) return NpmLock(members_at(*lock, "packages")).read(*lock);
  json::object_t packages = {{"", json::object()}};
  flatten(*lock, "", packages);
  Result<Sbom> sbom = NpmLock(packages).read(*lock);
  if (sbom) note_gaps_of_version_1(packages, *sbom);
  return sbom;
}

}  // namespace steward::accountability
