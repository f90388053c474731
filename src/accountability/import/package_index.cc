#include "accountability/import/package_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"

namespace steward::accountability {
namespace {

constexpr std::uint32_t kOwnName = ~std::uint32_t{0};
constexpr std::size_t kMostPackagesWithin = 8;

// PyPI takes these three for one, and people do.
char folded(char c) {
  return c == '_' || c == '.' ? '-' : c >= 'A' && c <= 'Z' ? static_cast<char>(c + 'a' - 'A') : c;
}

bool is_same_folded(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, folded, folded);
}

// The bare name without what distributions and Scala's build tools add to a package's own name.
std::string_view upstream_name(std::string_view name) {
  static constexpr std::pair<std::string_view, std::string_view> kAffixes[] = {
      {"python-", ""},      {"python2-", ""}, {"python3-", ""}, {"py3-", ""},
      {"node-", ""},        {"nodejs-", ""},  {"ruby-", ""},    {"rubygem-", ""},
      {"php-", ""},         {"perl-", ""},    {"lib", "-perl"}, {"lib", "-java"},
      {"librust-", "-dev"}, {"", "_2.10"},    {"", "_2.11"},    {"", "_2.12"},
      {"", "_2.13"},        {"", "_3"}};
  name = bare_name(name);
  for (const auto& [prefix, suffix] : kAffixes) {
    if (name.size() > prefix.size() + suffix.size() &&
        is_same_folded(name.substr(0, prefix.size()), prefix) &&
        is_same_folded(name.substr(name.size() - suffix.size()), suffix)) {
      name = name.substr(prefix.size(), name.size() - prefix.size() - suffix.size());
    }
  }
  return name;
}

std::uint64_t hash_of(std::string_view name) {
  std::uint64_t sum = 0xcbf29ce484222325;
  for (const char c : upstream_name(name)) {
    sum = (sum ^ static_cast<unsigned char>(folded(c))) * 0x100000001b3;
  }
  return sum;
}

// "@acme" of @acme/hue or pkg:npm/@acme/hue, and empty for a name without a scope.
std::string_view npm_scope(std::string_view name) {
  const std::size_t at = name.find('@');
  const std::size_t slash = name.find('/', at);
  return slash == std::string_view::npos ? std::string_view() : name.substr(at, slash - at);
}

bool is_npm_or_pypi(std::string_view ecosystem) {
  return ecosystem == "npm" || ecosystem == "pypi";
}

// What the text says, or else `otherwise`.
std::string ecosystem_of(std::string_view text, std::string_view otherwise) {
  const std::string named = ecosystem_named_by(text);
  return named.empty() ? std::string(otherwise) : named;
}

// The packages that a name may be a file, a part or a variant of: log of log-2.1.jar, of log/tls
// and of log:amd64.
std::vector<Alias> packages_within(const Alias& whole) {
  const std::string_view name = std::string_view(whole.name).substr(0, kMaxNameBytes);
  std::vector<Alias> out;
  for (std::size_t end = 1; (end = name.find_first_of("-_/:", end)) != name.npos; ++end) {
    const std::string_view rest = name.substr(end + 1);
    const std::size_t digits = rest.find_first_not_of("v0123456789");
    const bool is_version = is_plain_version(rest) && digits != rest.npos && rest[digits] == '.';
    if (is_version || name[end] == '/' || name[end] == ':') {
      out.push_back(
          {std::string(name.substr(0, end)), is_version ? std::string(rest) : whole.version});
    }
    if (is_version || out.size() == kMostPackagesWithin) break;
  }
  return out;
}

// "Organization: Acme (a@acme.org)", "Ann <ann@example.org>", or either part alone.
struct Person {
  std::string_view name;
  std::string_view mail;

  explicit Person(std::string_view text) {
    for (const std::string_view kind : {"Organization:", "Person:", "Tool:"}) {
      if (text.starts_with(kind)) text.remove_prefix(kind.size());
    }
    name = text = trim(text);
    const std::size_t open = text.find_last_of("<(");
    if (text.starts_with("(no ")) return;
    if (open != std::string_view::npos && (text.ends_with('>') || text.ends_with(')'))) {
      const std::string_view inside = text.substr(open + 1, text.size() - open - 2);
      if (!inside.empty() && inside.find('@') == std::string_view::npos) return;
      name = trim(text.substr(0, open));
      mail = inside;
    } else if (text.find('@') != std::string_view::npos && text[0] != '@') {
      mail = text;
    }
  }

  bool is(const Person& other) const {
    if (!mail.empty() && !other.mail.empty()) return is_same_word(mail, other.mail);
    return !name.empty() && is_same_word(name, other.name);
  }
};

}  // namespace

PackageIndex::PackageIndex(const Catalogue& catalogue) : catalogue_(catalogue) {
  for (ItemIndex item = 0; item < catalogue.facts.size(); ++item) {
    entries_.push_back({hash_of(catalogue.package(item)), item, kOwnName});
    const std::string& all = catalogue.facts[item].aliases;
    for (std::string_view rest = all; !rest.empty();) {
      const auto offset = static_cast<std::uint32_t>(all.size() - rest.size());
      entries_.push_back({hash_of(take_alias(rest).name), item, offset});
    }
  }
  std::ranges::stable_sort(entries_, {}, &Entry::hash);
}

std::span<const PackageIndex::Entry> PackageIndex::hashed_like(std::string_view name) const {
  const std::uint64_t hash = hash_of(name);
  return {std::ranges::lower_bound(entries_, hash, {}, &Entry::hash),
          std::ranges::upper_bound(entries_, hash, {}, &Entry::hash)};
}

AliasView PackageIndex::alias_of(const Entry& entry) const {
  if (entry.offset == kOwnName)
    return {catalogue_.package(entry.item), catalogue_.version(entry.item)};
  std::string_view rest =
      std::string_view(catalogue_.facts[entry.item].aliases).substr(entry.offset);
  return take_alias(rest);
}

std::vector<PackageIndex::Wanted> PackageIndex::readings_of(std::string_view text) {
  std::vector<Wanted> out = {{{std::string(text), ""}}};
  const AliasView split = split_version(text);
  if (auto url = parse_purl(text)) {
    if (is_range(url->version)) url->version.clear();
    out.push_back({url->alias()});
    out.push_back({{url->package, url->version}, url->type});
    if (url->type == "maven") out.push_back({{url->last_name(), url->version}, url->type});
    // Advisories name the source, with that qualifier or without.
    if (url->is_of_distribution()) out.push_back({{"src:" + url->package, url->version}});
    return out;
  }
  for (auto alias : {parse_cpe(text), parse_checksum(text)}) {
    if (alias && is_range(alias->version)) alias->version.clear();
    if (alias) out.push_back({*alias});
  }
  if (const std::size_t id = text.rfind("#SPDXRef-"); id != std::string_view::npos) {
    out.push_back({{std::string(text.substr(id + 1)), ""}});
  }
  for (const std::size_t end : {text.find('='), text.rfind('@')}) {
    if (end == std::string_view::npos || end == 0) continue;
    const std::size_t begin = std::min(text.size(), text.find_first_not_of("=@ ", end));
    out.push_back({{std::string(trim(text.substr(0, end))), std::string(text.substr(begin))}});
  }
  out.push_back(
      {{std::string(split.name), std::string(is_range(split.version) ? "" : split.version)}});
  for (std::size_t i = 0, others = out.size(); i < others; ++i) {
    const Alias given = out[i].alias;
    const std::vector<std::string_view> maven = parts_of(given.name, ":");
    if (maven.size() < 2 || maven[0].find('.') == std::string_view::npos) continue;
    const std::string version(maven.size() > 2 && given.version.empty() ? maven.back()
                                                                        : given.version);
    out.push_back({{std::string(maven[0]) + "/" + std::string(maven[1]), version}});
    out.push_back({{std::string(maven[1]), version}, "maven"});
  }
  return out;
}

std::vector<PackageIndex::Entry> PackageIndex::namesakes(const Wanted& wanted) const {
  const std::string& name = wanted.alias.name;
  std::vector<Entry> out;
  for (const Entry& entry : hashed_like(name)) {
    const std::string_view has = alias_of(entry).name;
    const Facts& facts = catalogue_.facts[entry.item];
    const bool is_same =
        facts.ecosystem == "pypi" ? is_same_folded(has, name) : is_same_word(has, name);
    if (!is_same || has.starts_with("client:")) continue;
    if (wanted.ecosystem) {
      const bool has_purl = facts.aliases.find("pkg:") != std::string::npos;
      if (has_purl || (!facts.ecosystem.empty() && facts.ecosystem != *wanted.ecosystem)) continue;
    }
    out.push_back(entry);
  }
  return out;
}

void PackageIndex::add_matches(const Wanted& wanted, std::vector<ItemIndex>& to) const {
  const std::string& version = wanted.alias.version;
  for (const Entry& entry : namesakes(wanted)) {
    const std::string_view has = alias_of(entry).version;
    const std::string& ecosystem = catalogue_.facts[entry.item].ecosystem;
    if (version.empty() || has == version || is_packaging_of(ecosystem, has, version) ||
        (is_plain_version(has) && compare_versions(ecosystem, has, version) == 0)) {
      to.push_back(entry.item);
    }
  }
}

// An item may have purls of both registries.
bool PackageIndex::is_of_other_registry(ItemIndex item, std::string_view ecosystem) const {
  const Facts& facts = catalogue_.facts[item];
  return is_npm_or_pypi(ecosystem) && is_npm_or_pypi(facts.ecosystem) &&
         ecosystem != facts.ecosystem &&
         facts.aliases.find(fmt::format("pkg:{}/", ecosystem)) == std::string::npos;
}

bool PackageIndex::has_near_name(const Entry& entry, const Alias& wanted,
                                 std::string_view ecosystem) const {
  const auto [name, version] = alias_of(entry);
  const Facts& facts = catalogue_.facts[entry.item];
  if (name.starts_with("client:") || is_of_other_registry(entry.item, ecosystem)) return false;
  const bool are_of_npm =
      ecosystem == "npm" && (facts.ecosystem == "npm" || !npm_scope(name).empty());
  if (are_of_npm && !is_same_word(npm_scope(name), npm_scope(wanted.name))) return false;
  const std::string_view bare = bare_name(name);
  if (!is_same_folded(bare, bare_name(wanted.name))) {
    // In npm and PyPI a prefix belongs to the name, as in node-fetch, so the version must agree.
    return is_same_folded(upstream_name(name), upstream_name(wanted.name)) &&
           (!wanted.version.empty() || !is_npm_or_pypi(facts.ecosystem));
  }
  // Without a version and an ecosystem, a longer name is the path of a file or the id of an
  // element.
  return is_same_folded(name, wanted.name) || !version.empty() || !facts.ecosystem.empty() ||
         bare == name || name.starts_with("cpe:");
}

std::optional<std::string> PackageIndex::why_incomparable(const Entry& entry,
                                                          std::string_view wanted) const {
  const std::string_view version = alias_of(entry).version;
  const std::string& ecosystem = catalogue_.facts[entry.item].ecosystem;
  const auto is_release = [](std::string_view one) {
    return is_plain_version(one) && !is_commit(one);
  };
  if (wanted.empty() || (!is_release(version) && is_release(catalogue_.version(entry.item)))) {
    return {};
  }
  if (is_commit(version) || is_commit(wanted)) return "a commit cannot be compared with a version";
  if (!is_plain_version(version)) return "its file gives no single version";
  for (const auto& [tag, release] : {std::pair(version, wanted), std::pair(wanted, version)}) {
    if (is_moving_tag_of(ecosystem, tag, release)) {
      return fmt::format("{} may stand for {}", tag, release);
    }
  }
  return {};
}

std::optional<std::string> PackageIndex::why_near(const Entry& entry, const Alias& wanted,
                                                  std::string_view ecosystem) const {
  if (!has_near_name(entry, wanted, ecosystem)) return {};
  if (auto reason = why_incomparable(entry, wanted.version)) return reason;
  const auto [name, version] = alias_of(entry);
  if (!wanted.version.empty() && !are_builds_of_one_version(version, wanted.version)) return {};
  const std::string_view bare = bare_name(name);
  const std::string& its_ecosystem = catalogue_.facts[entry.item].ecosystem;
  if (name.starts_with("src:")) return fmt::format("its source package is {}", bare);
  if (name.starts_with("makes:")) return fmt::format("it is the source package of {}", bare);
  if (name.starts_with("resolved:")) {
    return fmt::format("its lock file resolves it to the archive of {} {}", bare, version);
  }
  if (!is_same_folded(bare, bare_name(wanted.name))) {
    return fmt::format("{} differs only in a prefix or suffix that packagers add", bare);
  }
  if (!ecosystem.empty() && !its_ecosystem.empty() && ecosystem != its_ecosystem) {
    return fmt::format("it has this name in the ecosystem {}", its_ecosystem);
  }
  if (is_same_folded(name, wanted.name)) {
    return fmt::format("{} may be a build of {}", version, wanted.version);
  }
  return fmt::format("{} differs only in its group, vendor or module suffix", name);
}

std::vector<PackageIndex::NearMatch> PackageIndex::find_near(std::string_view text,
                                                             std::string_view ecosystem) const {
  if (text.find('=') != std::string_view::npos && !with_suffix(text).empty()) return {};
  const std::vector<ItemIndex> exact = find(text);
  std::set<ItemIndex> done(exact.begin(), exact.end());
  std::vector<NearMatch> out;
  const auto add = [&](const Entry& entry, const std::string& reason) {
    if (is_of_other_registry(entry.item, ecosystem)) return;
    if (done.insert(entry.item).second) out.push_back({entry.item, clean_name(reason)});
  };
  const std::string named =
      ecosystem_of(text, npm_scope(split_version(text).name).empty() ? "" : "npm");
  for (const Wanted& reading : readings_of(text)) {
    const Alias& wanted = reading.alias;
    // A reading that has left the version in the name would match by a part of that.
    const bool is_cpe = wanted.name.starts_with("cpe:");
    if (is_cpe ? wanted.name == text : !split_version(wanted.name).version.empty()) continue;
    for (const Entry& entry : hashed_like(wanted.name)) {
      if (const auto reason = why_near(entry, wanted, named)) add(entry, *reason);
    }
    if (is_cpe || wanted.name.starts_with("pkg:") || wanted.name.starts_with("src:")) continue;
    for (const Alias& within : packages_within(wanted)) {
      for (const Entry& entry : namesakes({within})) {
        if (!why_near(entry, within, named)) continue;
        add(entry, "the bad name begins with " + within.name);
      }
    }
  }
  std::ranges::sort(out, {}, &NearMatch::item);
  return out;
}

std::vector<ItemIndex> PackageIndex::with_their_like(std::vector<ItemIndex> items) const {
  std::set<AliasView> identifiers;
  for (const ItemIndex item : items) {
    for (std::string_view rest = catalogue_.facts[item].aliases; !rest.empty();) {
      if (const AliasView alias = take_alias(rest); alias.identifies()) identifiers.insert(alias);
    }
  }
  std::set<std::uint64_t> done;
  for (const AliasView& one : identifiers) {
    if (!done.insert(hash_of(one.name)).second) continue;
    for (const Entry& entry : hashed_like(one.name)) {
      if (identifiers.contains(alias_of(entry))) items.push_back(entry.item);
    }
  }
  return items;
}

std::vector<ItemIndex> PackageIndex::newest_first(std::vector<ItemIndex> items) const {
  std::ranges::sort(items);
  items.erase(std::unique(items.begin(), items.end()), items.end());
  if (items.empty()) return items;
  const std::string& ecosystem = catalogue_.facts[items[0]].ecosystem;
  const auto release_of = [this](ItemIndex item) {
    return catalogue_.graph.time_of(catalogue_.items[item].own) >> kReleaseShift;
  };
  std::ranges::stable_sort(items, [&](ItemIndex a, ItemIndex b) {
    if (release_of(a) != release_of(b)) return release_of(a) > release_of(b);
    return compare_versions(ecosystem, catalogue_.version(a), catalogue_.version(b)) > 0;
  });
  return items;
}

// Those of one file, or one of several there.
std::vector<ItemIndex> PackageIndex::with_suffix(std::string_view text) const {
  const std::size_t suffix = text.find_last_not_of("0123456789@#") + 1;
  const std::size_t begin = text.find_first_of("@#", suffix);
  if (suffix == 0 || begin == std::string_view::npos) return {};
  const std::string_view end = text.substr(begin);
  const bool has_version = text.find('=') != std::string_view::npos;
  std::vector<ItemIndex> items = find(text.substr(0, begin));
  std::erase_if(items, [&](ItemIndex item) {
    const std::string& name = catalogue_.items[item].name;
    const std::size_t own = catalogue_.package(item).size() + catalogue_.version(item).size();
    const std::string its = name.substr(std::min(name.size(), name.find_first_of("@#", own)));
    return (!its.ends_with(end) && !(its + "@").starts_with(std::string(end) + "@")) ||
           (!has_version && !catalogue_.version(item).empty());
  });
  return items;
}

std::vector<ItemIndex> PackageIndex::find(std::string_view text, std::string_view ecosystem) const {
  std::vector<ItemIndex> items = with_suffix(text);
  // NAME@1 may be a version, too.
  if (!items.empty() && text.find('=') != std::string_view::npos) return newest_first(items);
  for (const Wanted& wanted : readings_of(text)) add_matches(wanted, items);
  const std::string named = ecosystem_of(text, ecosystem);
  std::erase_if(items, [&](ItemIndex one) { return is_of_other_registry(one, named); });
  items = newest_first(with_their_like(std::move(items)));
  std::stable_partition(items.begin(), items.end(),
                        [&](ItemIndex one) { return catalogue_.items[one].name == text; });
  return items;
}

std::vector<ItemIndex> PackageIndex::versions_of(std::string_view text,
                                                 std::string_view ecosystem) const {
  std::vector<ItemIndex> items;
  for (Wanted& wanted : readings_of(text)) {
    wanted.alias.version.clear();
    add_matches(wanted, items);
  }
  const std::string named = ecosystem_of(text, ecosystem);
  std::erase_if(items, [&](ItemIndex one) { return is_of_other_registry(one, named); });
  return newest_first(std::move(items));
}

std::vector<std::string> PackageIndex::versions_between(std::string_view package,
                                                        std::string_view first,
                                                        std::string_view last) const {
  std::vector<ItemIndex> items = versions_of(package);
  for (const NearMatch& near : find_near(package)) items.push_back(near.item);
  std::vector<std::string> versions;
  for (const ItemIndex item : items) {
    const std::string_view version = catalogue_.version(item);
    if (is_between(catalogue_.facts[item].ecosystem, version, first, last)) {
      versions.emplace_back(version);
    }
  }
  return versions;
}

std::size_t PackageIndex::count_alike(std::string_view package) const {
  if (const auto url = parse_purl(package)) return hashed_like(url->package).size();
  for (const auto& alias : {parse_cpe(package), parse_checksum(package)}) {
    if (alias) return hashed_like(alias->name).size();
  }
  return hashed_like(package).size();
}

PackageIndex::Party PackageIndex::find_party(std::string_view text) const {
  constexpr std::string_view kPrefix = "client:";
  const Person wanted(text);
  Party out;
  for (Client client = 0; client < catalogue_.clients.size(); ++client) {
    if (wanted.is(Person(catalogue_.clients[client]))) out.clients.push_back(client);
  }
  for (const Entry& entry : entries_) {
    const std::string_view name = entry.offset == kOwnName ? "" : alias_of(entry).name;
    if (name.starts_with(kPrefix) && wanted.is(Person(name.substr(kPrefix.size())))) {
      out.items.push_back(entry.item);
    }
  }
  return out;
}

}  // namespace steward::accountability
