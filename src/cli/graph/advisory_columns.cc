// Finds out from the header of an advisory's table which columns hold the names and the versions.

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "accountability/catalogue.h"
#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"
#include "cli/graph/advisory.h"

namespace steward::cli {

using namespace accountability;

namespace {

using enum AdvisoryColumns::Role;

constexpr std::size_t kMostTitles = 256;
constexpr std::size_t kMostWordsOfTitle = 4;  // in a comment
// Most words with a hyphen are packages, but these are titles.
constexpr std::string_view kHyphenatedTitles[] = {
    "package-name", "package-version", "affected-version", "affected-versions", "version-range"};
constexpr std::string_view kBadStems = "affected vulnerable bad compromised malicious infected";
constexpr std::string_view kDetailStems =
    "severity cvss score date time published released reported detected modified source "
    "reference advisory cve ghsa hash sha checksum licen download author maintainer";

// The words of a title in lower case, as of "Package name", package_name or packageName.
struct Title {
  explicit Title(std::string_view text) {
    std::string spaced;
    for (const char c : text.substr(0, kMaxNameBytes)) {
      const bool is_after_small = !spaced.empty() && spaced.back() >= 'a' && spaced.back() <= 'z';
      (spaced += c >= 'A' && c <= 'Z' && is_after_small ? " " : "") += c;
    }
    spaced = lower(spaced);
    if (std::ranges::count(kHyphenatedTitles, spaced) > 0) std::ranges::replace(spaced, '-', ' ');
    for (const std::string_view word : parts_of(spaced, " _*`()[]/:?")) words.emplace_back(word);
  }

  // A word may have an ending, as in "fixed" or "versions". With a hyphen it may be a package.
  std::ptrdiff_t count(std::string_view stems) const {
    return std::ranges::count_if(words, [all = parts_of(stems, " ")](const std::string& word) {
      const auto begins_word = [&word](std::string_view stem) { return word.starts_with(stem); };
      return word.find('-') == kNowhere && std::ranges::any_of(all, begins_word);
    });
  }
  bool has(std::string_view stems) const { return count(stems) > 0; }

  std::vector<std::string> words;
};

// A role and a rank. Of several columns with one role, those with the highest rank are taken.
using Fit = std::pair<AdvisoryColumns::Role, int>;

// "Package" is a surer title than "Name", and that is surer than "Product" or "Package size".
Fit fit_as_name(const Title& title) {
  if (title.has("purl") || (title.has("package") && title.has("url"))) return {kPurl, 0};
  if (title.has("namespace scope group")) return {kScope, 0};
  if (title.has("type packagetype manager packagemanager ecosystem registry"))
    return {kEcosystem, 0};
  if (title.has("url link")) return {kDetail, 0};
  const bool is_plain = title.words.size() == 1 || title.has(kBadStems) || title.has("name id") ||
                        std::ranges::any_of(title.words, is_ecosystem);
  if (title.has("package artifact component library")) return {kName, is_plain ? 2 : 0};
  const bool is_name = title.words.size() == 1 && title.has("name");
  if (is_name || title.has("module dependency")) return {kName, is_plain ? 1 : 0};
  return {title.has("product") ? kName : title.has(kDetailStems) ? kDetail : kNone, 0};
}

// Where spaces separate the titles, "Affected packages" is a heading and not two columns.
Fit fit_of(const Title& title, char separator) {
  const std::vector<std::string>& words = title.words;
  const bool is_bad = title.has(kBadStems);
  const bool is_alone = words.size() == 1 && separator != ' ';
  if (title.has("fix patch safe unaffected latest clean recommend resol good upgrade remedi") ||
      (is_bad && words[0] == "not") || (words.size() > 1 && words[0] == "update") ||
      (is_alone && words[0] == "from")) {
    return {kSafe, 0};
  }
  const bool is_version = title.has("version range release") && !title.has("date time released");
  const bool is_end = title.has("first last min max start end from since until before below") ||
                      std::ranges::count(words, "up") > 0;
  if (title.has("introduced") || ((is_version || is_bad) && is_end)) return {kBound, 0};
  if (!is_version) return is_bad && is_alone ? Fit{kVersion, 1} : fit_as_name(title);
  return {kVersion, is_bad ? 3 : 2 * static_cast<int>(title.has("version range"))};
}

// A header names no package and no version.
bool is_data(std::string_view word) {
  return word == "*" || is_plain_version(word) || is_same_word(word, "all") ||
         is_same_word(word, "any") || word.find('@') != kNowhere;
}

}  // namespace

std::optional<AdvisoryColumns> AdvisoryColumns::of(std::string_view line) {
  AdvisoryColumns out;
  if (const std::size_t at = line.find_first_of("\t;,|"); at != kNowhere) out.separator = line[at];
  auto titles = out.cells_of(line);
  if (!titles || std::ranges::any_of(parts_of(line, " \t,;|:=<>\"'`"), is_data)) return {};
  out.titles = std::move(*titles);
  const bool may_be_package = out.titles.size() == 1 && !is_same_word(line, "purl");
  if (may_be_package || out.titles.size() > kMostTitles) return {};
  std::vector<Fit> fits;
  std::map<Role, int> best;
  for (const std::string& title : out.titles) {
    const auto [role, rank] = fits.emplace_back(fit_of(Title(title), out.separator));
    best[role] = std::max(best[role], rank);
  }
  for (const auto& [role, rank] : fits) out.roles.push_back(rank == best[role] ? role : kNone);
  const bool has_versions = out.has(kVersion) || out.has(kBound) || out.has(kSafe);
  if (!out.has(kPurl) && !(out.has(kName) && has_versions)) return {};
  const Title name(out.text_of(out.titles, kName));
  const Title version(out.text_of(out.titles, kVersion));
  const auto known = version.count(kBadStems) + version.count("version range release package");
  out.is_qualified = known + std::ranges::count(version.words, "s") < std::ssize(version.words);
  const bool has_plain_name = name.has("package artifact component library name");
  out.is_weak = !out.has(kPurl) && !(has_plain_name && version.has("version range"));
  return out;
}

std::optional<AdvisoryColumns> AdvisoryColumns::of_comment(std::string_view comment) {
  const std::string quote = comment.starts_with('"') ? "\"" : "";
  comment.remove_prefix(quote.size());
  comment.remove_prefix(std::min(comment.size(), comment.find_first_not_of("# \t")));
  const std::size_t colon = comment.find(": ");  // as in "Columns: Package,Version"
  if (colon < comment.find_first_of("\t;,|")) comment = trim(comment.substr(colon + 1));
  auto out = of(quote + std::string(comment));
  if (!out) return {};
  const auto is_prose = [&out](const std::string& text) {
    const Title title(text);
    if (out->separator != ' ') return title.words.size() > kMostWordsOfTitle;
    return !is_title(text) && !title.has("note comment status reason description");
  };
  if (std::ranges::any_of(out->titles, is_prose)) return {};
  // "Package name version" and "Bad package versions" do not describe three columns.
  const bool is_phrase =
      out->separator == ' ' && out->has(kVersion) &&
      std::ranges::find(out->roles, kNone) < std::ranges::find(out->roles, kVersion);
  return is_phrase ? std::nullopt : out;
}

// The ending may have two letters, so "fixed" is a title and "typescript" is not.
bool AdvisoryColumns::is_title(std::string_view word) {
  const auto has_role = [](auto title) { return fit_of(Title(title), ',').first != kNone; };
  return has_role(word) && !has_role(word.substr(0, word.size() - 3));
}

std::string AdvisoryColumns::text_of(const std::vector<std::string>& cells, Role role) const {
  std::string text;
  for (std::size_t i = 0; i < std::min(cells.size(), roles.size()); ++i) {
    if (roles[i] == role && cells[i] != "-") text += " " + cells[i];
  }
  return std::string(trim(text));
}

// Empty cells that only align a row are left out.
Result<std::vector<std::string>> AdvisoryColumns::cells_of(std::string_view row) const {
  auto cells = fields_of(row, separator);
  if (!cells) return cells;
  const bool fits = std::ssize(*cells) - std::ranges::count(*cells, "") == std::ssize(titles);
  if (separator == ' ' || (separator == '\t' && fits)) std::erase(*cells, "");
  return cells;
}

std::string AdvisoryColumns::describe() const {
  constexpr std::string_view kContents[] = {"", "purls", "groups", "names", "versions", "ranges"};
  std::vector<std::string> parts;
  for (const Role role : {kPurl, kScope, kName, kVersion, kBound}) {
    const std::string title = clean_name(text_of(titles, role));
    if (has(role)) parts.push_back(fmt::format("{} in \"{}\"", kContents[role], title));
  }
  return fmt::format("a table with {}", fmt::join(parts, ", "));
}

}  // namespace steward::cli
