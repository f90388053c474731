#include "accountability/import/import_sbom.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include "accountability/import/alias.h"
#include "accountability/import/name_limit.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/sbom_items.h"
#include "accountability/import/version.h"

namespace steward::accountability {
namespace {

// Made by matching names across files, of which a few bytes may cause many.
constexpr std::uint64_t kMaxMatchedLinks = 1 << 25;
constexpr std::uint64_t kStepsOfComparison = 4;  // of two versions

Result<Sbom> read_sbom(Format format, std::string_view text) {
  if (format == Format::kCycloneDxJson) return read_cyclonedx_json(text);
  if (format == Format::kCycloneDxXml) return read_cyclonedx_xml(text);
  if (format == Format::kSpdxJson) return read_spdx_json(text);
  if (format == Format::kSpdxTagValue) return read_spdx_tag_value(text);
  if (format == Format::kSpdx3) return read_spdx3(text);
  if (format == Format::kNpmLock) return read_npm_lock(text);
  return bad_input("is no SBOM");
}

// Links within and between files.
class SbomLinker {
 public:
  SbomLinker(std::deque<SbomItems>& files, Draft& draft) : files_(files), draft_(draft) {}

  Status run(bool are_releases) {
    find_foreign();
    for (SbomItems& file : files_) {
      follow_links(file);
      file.finish();
    }
    if (files_.size() > 1) link_to_products();
    for (std::size_t i = 1; are_releases && i < files_.size(); ++i) {
      link_releases(files_[i - 1], files_[i]);
    }
    if (matched_ <= kMaxMatchedLinks) return {};
    return Error{ErrorCode::kTooLarge,
                 "too many components of these files are called alike: import fewer at once"};
  }

 private:
  using Items = std::vector<ItemIndex>;

  static std::string global_name(const Sbom& sbom, const std::string& text) {
    const std::size_t colon = text.find(':');
    const auto other = sbom.external.find(text.substr(0, colon));
    if (other == sbom.external.end()) return text;
    return other->second +
           (colon == std::string::npos ? "SPDXRef-DOCUMENT" : text.substr(colon + 1));
  }

  static std::vector<bool> stand_ins_of(const Sbom& sbom) {
    std::vector<bool> out(sbom.next_reference);
    for (const Sbom::Reference reference : sbom.stand_ins) out[reference] = true;
    return out;
  }

  // What each file names and does not describe, among what others do.
  void find_foreign() {
    for (const bool is_asking : {true, false}) {
      for (const SbomItems& file : files_) {
        const Sbom& sbom = file.sbom();
        const std::vector<bool> is_stand_in = stand_ins_of(sbom);
        for (const auto& [text, reference] : sbom.references) {
          const bool is_own = !is_stand_in[reference] && file.describes(reference);
          if (is_asking && !is_own) foreign_[global_name(sbom, text)];
          const bool is_global = !sbom.prefix.empty() || (sbom.has_iris && !text.starts_with("_:"));
          if (is_asking || !is_own || !is_global) continue;
          const auto asked = foreign_.find(sbom.prefix + text);
          if (asked == foreign_.end()) continue;
          std::ranges::copy(file.items_of(reference), std::back_inserter(asked->second));
        }
      }
    }
  }

  // False for what is of a later release.
  bool link(ItemIndex who, ItemIndex what) {
    if (draft_.entries[what].release > draft_.entries[who].release) return false;
    draft_.entries[who].needs.push_back({what});
    return true;
  }

  bool link_all(const Items& who, const Items& what) {
    matched_ += who.size() * what.size();
    bool are_all = !who.empty() && !what.empty() && matched_ <= kMaxMatchedLinks;
    for (std::size_t i = 0; are_all && i < who.size() * what.size(); ++i) {
      are_all = link(who[i / what.size()], what[i % what.size()]);
    }
    return are_all;
  }

  void add_parts(const Items& wholes, const Items& parts) {
    for (const ItemIndex whole : wholes) {
      std::ranges::copy(parts, std::back_inserter(draft_.entries[whole].facts.parts));
    }
  }

  void follow_links(SbomItems& file) {
    const Sbom& sbom = file.sbom();
    std::vector<const std::string*> texts(sbom.next_reference);
    for (const auto& [text, reference] : sbom.references) texts[reference] = &text;
    const auto elsewhere = [&](Sbom::Reference one) {
      return texts[one] == nullptr ? Items() : foreign_[global_name(sbom, *texts[one])];
    };
    const auto give_up = [&](const Items& who, const std::string& example) {
      for (const ItemIndex item : who) draft_.entries[item].facts.is_incomplete = true;
      ++file.notes().unknown["met by nothing in the files"];
      if (draft_.notes.unresolved++ == 0) draft_.notes.unresolved_example = clean_name(example);
    };
    // What this file says of another's element holds of that, and the other way round.
    for (const Sbom::Reference one : sbom.stand_ins) {
      const Items own = file.items_of(one);
      if (!link_all(own, elsewhere(one)) || !link_all(elsewhere(one), own)) {
        give_up(own, fmt::format("{}: {} is only named", sbom.notes.name, *texts[one]));
      }
    }
    for (const auto& [who, what, is_part] : sbom.links) {
      if (matched_ > kMaxMatchedLinks) return;
      const Items from = file.items_of(who);
      const Items to = file.describes(what) ? file.items_of(what) : elsewhere(what);
      if (link_all(from, to)) {
        if (is_part) add_parts(from, to);
        ++file.notes().followed;
        continue;
      }
      const auto name = [&texts](Sbom::Reference one) { return texts[one] ? *texts[one] : "?"; };
      give_up(from, fmt::format("{}: {} needs {}", sbom.notes.name, name(who), name(what)));
    }
  }

  AliasView name_of(ItemIndex item) const {
    const Draft::Entry& entry = draft_.entries[item];
    const std::string_view name = entry.name;
    const std::string_view package = name.substr(0, entry.facts.package_bytes);
    return {package,
            name.substr(std::min(name.size(), package.size() + 1), entry.facts.version_bytes)};
  }

  // All that says which thing it is, with the names in lower case.
  std::set<std::pair<std::string, std::string_view>> names_of(ItemIndex item) const {
    std::set<std::pair<std::string, std::string_view>> out = {
        {lower(name_of(item).name), name_of(item).version}};
    for (std::string_view rest = draft_.entries[item].facts.aliases; !rest.empty();) {
      const AliasView alias = take_alias(rest);
      const bool is_of_one = !alias.version.empty() && !alias.name.starts_with("src:");
      if (alias.identifies() || is_of_one) out.emplace(lower(alias.name), alias.version);
    }
    return out;
  }

  using Products = std::multimap<std::string, std::pair<std::string_view, ItemIndex>>;  // by name

  // By a plain name only where no purl says otherwise.
  std::set<ItemIndex> products_that_are(ItemIndex item, const Products& products) {
    const std::string& ecosystem = draft_.entries[item].facts.ecosystem;
    std::set<ItemIndex> found;
    for (const auto& [name, version] : names_of(item)) {
      const bool is_plain =
          !name.starts_with("pkg:") && !name.starts_with("cpe:") && !name.starts_with("sum:");
      for (auto [next, end] = products.equal_range(name); next != end; ++next) {
        if ((matched_ += kStepsOfComparison) > kMaxMatchedLinks) return {};
        const auto& [its_version, product] = next->second;
        if (is_plain && !ecosystem.empty() && !draft_.entries[product].facts.ecosystem.empty())
          continue;
        if (compare_versions(ecosystem, version, its_version) == 0) found.insert(product);
      }
    }
    return found;
  }

  // Two files of one product each speak for themselves.
  void link_to_products() {
    Products products;
    for (const SbomItems& file : files_) {
      for (const ItemIndex item : file.declared_products()) {
        for (const auto& [name, version] : names_of(item)) products.insert({name, {version, item}});
      }
    }
    for (SbomItems& file : files_) {
      for (ItemIndex item = file.first(); item < file.end(); ++item) {
        if (file.is_declared_product(item)) continue;
        for (const ItemIndex product : products_that_are(item, products)) {
          if (!file.is_declared_product(product) && link(item, product)) ++file.notes().followed;
        }
      }
    }
  }

  // On the newest version there that is not newer; after a step back, on the oldest.
  void link_releases(const SbomItems& before, const SbomItems& file) {
    std::map<std::string_view, Items> older;
    for (ItemIndex item = before.first(); item < before.end(); ++item) {
      older[name_of(item).name].push_back(item);
    }
    for (ItemIndex item = file.first(); item < file.end(); ++item) {
      const auto same = older.find(name_of(item).name);
      if (same == older.end() ||
          (matched_ += 4 * kStepsOfComparison * same->second.size()) > kMaxMatchedLinks)
        continue;
      const auto compare = [&](ItemIndex a, ItemIndex b) {
        return compare_versions(draft_.entries[item].facts.ecosystem, name_of(a).version,
                                name_of(b).version);
      };
      ItemIndex chosen = same->second[0];
      for (const ItemIndex other : same->second) {
        const bool is_too_new = compare(chosen, item) > 0;
        if (is_too_new ? compare(other, chosen) < 0
                       : compare(other, chosen) > 0 && compare(other, item) <= 0) {
          chosen = other;
        }
      }
      for (const ItemIndex other : same->second) {
        if (compare(other, chosen) == 0) (void)link(item, other);
      }
    }
  }

  std::deque<SbomItems>& files_;
  Draft& draft_;
  std::map<std::string, Items> foreign_;  // by their global names
  std::uint64_t matched_ = 0;
};

}  // namespace

Result<Draft> read_sboms(std::vector<SbomFile> files, bool are_releases) {
  Draft draft;
  std::deque<SbomItems> items;
  for (std::uint32_t i = 0; i < files.size(); ++i) {
    auto sbom = read_sbom(files[i].format, Bytes(std::move(files[i].text)));
    if (!sbom) return Error{sbom.error().code, files[i].name + ": " + sbom.error().message};
    const auto is_long = [](const auto& other) { return other.second.size() > kMaxNameBytes; };
    if (sbom->prefix.size() > kMaxNameBytes || std::ranges::any_of(sbom->external, is_long)) {
      return bad_input(
          fmt::format("{}: names a document by more than {} bytes", files[i].name, kMaxNameBytes));
    }
    sbom->notes.name = files[i].name;
    items.emplace_back(std::move(*sbom), files.size() > 1 ? fmt::format("@{}", i + 1) : "",
                       are_releases ? i : 0, draft);
    SbomItems& added = items.back();
    if (added.first() == added.end()) {
      return bad_input(
          fmt::format("{} holds nothing when it is read as {}: check that it is the right file, or "
                      "leave it out",
                      files[i].name, added.notes().format));
    }
    if (const Status fits = limit_names(draft, added.first(), added.notes()); !fits) {
      return Error{fits.error().code, files[i].name + ": " + fits.error().message};
    }
  }
  if (Status status = SbomLinker(items, draft).run(are_releases); !status) return status.error();
  draft.notes.are_files_numbered = files.size() > 1;
  for (SbomItems& file : items) draft.notes.files.push_back(std::move(file.notes()));
  return draft;
}

}  // namespace steward::accountability
