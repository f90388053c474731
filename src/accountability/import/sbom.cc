#include "accountability/import/sbom.h"

#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {

void Component::add_purl(std::string_view text) {
  const std::optional<PackageUrl> url = parse_purl(text);
  if (!url) return;
  if (purl.empty()) {
    purl = url->alias().name + "@" + url->version;
    ecosystem = url->type;
  }
  const std::string& its_version = url->version.empty() ? version : url->version;
  add_alias(aliases, {url->alias().name, its_version});
  if (!is_same_word(url->package, package) || its_version != version) {
    add_alias(aliases, {url->package, its_version});
  }
  if (url->type == "maven") add_alias(aliases, {url->last_name(), its_version});
  add_source(url->upstream);
}

void Component::add_source(std::string_view text) {
  const std::vector<std::string_view> parts = parts_of(text, "@ ");
  if (parts.empty()) return;
  std::string_view name = parts[0];
  for (int i = 0; i < 2 && parts[0].ends_with(".src.rpm"); ++i)
    name = name.substr(0, name.rfind('-'));
  add_alias(aliases,
            {"src:" + std::string(name), parts.size() > 1 ? std::string(parts[1]) : version});
}

void Component::add_cpe(std::string_view text) {
  std::optional<Alias> cpe = parse_cpe(text);
  if (cpe && cpe->version.empty()) cpe->version = version;
  if (cpe) add_alias(aliases, *cpe);
}

void Component::add_checksum(std::string_view text) {
  if (const auto sum = parse_checksum(text)) add_alias(aliases, *sum);
}

void Component::add_party(std::string_view name) {
  // SPDX says "Organization: NOASSERTION", too.
  if (name.empty() || name.ends_with("NOASSERTION") || name == "NONE") return;
  if (supplier.empty()) {
    supplier = name;
  } else if (name != supplier) {
    add_alias(aliases, {"client:" + std::string(name), ""});
  }
  // "Ann <ann@example.org>, Bo <bo@example.org>"
  const std::vector<std::string_view> several = parts_of(name, ",");
  if (several.size() < 2 || name.find('@') == std::string_view::npos) return;
  for (const std::string_view one : several) add_alias(aliases, {"client:" + std::string(one), ""});
}

Sbom::Reference Sbom::reference(std::string_view text) {
  const auto known = references.lower_bound(text);
  if (known != references.end() && known->first == text) return known->second;
  return references.emplace_hint(known, text, new_reference())->second;
}

Sbom::Reference Sbom::new_reference() { return next_reference++; }

void Sbom::add(Component component, std::string_view id) {
  if (component.package.empty()) {
    const std::optional<PackageUrl> url = parse_purl(component.purl);
    component.package = url ? url->package : id.empty() ? "(no name)" : id;
    if (url && component.version.empty()) component.version = url->version;
    if (!url && !component.is_file) unknown(component.reference, "an entry without a name");
  }
  components.push_back(std::move(component));
}

void Sbom::skip(std::string_view kind, std::uint64_t count) {
  if (count > 0) notes.skipped[clean_name(kind.substr(0, 60))] += count;
}

void Sbom::unknown(Reference who, std::string_view kind) {
  incomplete.push_back(who);
  ++notes.unknown[clean_name(kind.substr(0, 60))];
}

}  // namespace steward::accountability
