#include "cli/graph/advisory_columns.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <utility>

#include "accountability/alias.h"
#include "accountability/catalogue.h"
#include "accountability/plain_text.h"
#include "accountability/version.h"

namespace steward::cli {
namespace {

enum class Role { kNone, kPurl, kScope, kName, kVersion, kBound, kOtherVersion };

// Of several columns with one role, that with the highest rank is taken.
struct Fit {
  Role role = Role::kNone;
  int rank = 0;
};

// Most words with a hyphen are packages, but these are titles.
constexpr std::string_view kHyphenatedTitles[] = {"package-name", "package-version",
                                                  "affected-version", "affected-versions"};

// The words of a title in lower case, as of "Package name", package_name or packageName.
std::vector<std::string> words_of_title(std::string_view title) {
  const auto is_small = [](char c) { return c >= 'a' && c <= 'z'; };
  std::string spaced;
  for (const char c : title) {
    if (c >= 'A' && c <= 'Z' && !spaced.empty() && is_small(spaced.back())) spaced += ' ';
    spaced += c;
  }
  spaced = accountability::lower(spaced);
  if (std::ranges::count(kHyphenatedTitles, spaced) > 0) std::ranges::replace(spaced, '-', ' ');
  const std::vector<std::string_view> words = accountability::parts_of(spaced, " _*`()[]/:?");
  return {words.begin(), words.end()};
}

// A word may have an ending, as in "fixed" or "versions". With a hyphen it may be a package.
bool has_stem(const std::vector<std::string>& words,
              std::initializer_list<std::string_view> stems) {
  return std::ranges::any_of(words, [&stems](const std::string& word) {
    return word.find('-') == std::string::npos &&
           std::ranges::any_of(stems, [&word](auto stem) { return word.starts_with(stem); });
  });
}

// As in "Package type" or PACKAGETYPE.
bool is_about_a_package(const std::vector<std::string>& words) {
  return has_stem(words, {"type", "packagetype", "manager", "packagemanager", "ecosystem",
                          "registry", "url", "link"});
}

// "Package" is a surer title than "Name" or "Module", and those are surer than "Package size".
Fit fit_as_name(const std::vector<std::string>& words, bool is_bad) {
  if (has_stem(words, {"purl"}) || (has_stem(words, {"package"}) && has_stem(words, {"url"}))) {
    return {Role::kPurl};
  }
  if (has_stem(words, {"namespace", "scope", "group"})) return {Role::kScope};
  if (is_about_a_package(words)) return {};
  const bool is_plain = words.size() == 1 || is_bad || has_stem(words, {"name", "id"}) ||
                        std::ranges::any_of(words, accountability::is_ecosystem);
  if (has_stem(words, {"package", "artifact"})) return {Role::kName, is_plain ? 2 : 0};
  if (has_stem(words, {"component", "library", "module", "dependency", "product"})) {
    return {Role::kName, is_plain ? 1 : 0};
  }
  return words.size() == 1 && has_stem(words, {"name"}) ? Fit{Role::kName, 1} : Fit{};
}

// Where spaces separate the titles, "Affected packages" is a heading and not two columns.
Fit fit_of(std::string_view title, char separator) {
  const std::vector<std::string> words = words_of_title(title);
  const auto has = [&words](std::initializer_list<std::string_view> stems) {
    return has_stem(words, stems);
  };
  const bool is_bad =
      has({"affected", "vulnerable", "bad", "compromised", "malicious", "infected"});
  if (has({"fix", "patch", "safe", "unaffected", "latest", "clean", "recommend", "resol", "good",
           "upgrade", "remedi"}) ||
      (is_bad && words[0] == "not")) {
    return {Role::kOtherVersion};
  }
  const bool is_of_versions =
      has({"version", "range", "release"}) && !has({"date", "time", "released"});
  if (has({"introduced"}) ||
      ((is_of_versions || is_bad) &&
       has({"first", "last", "min", "max", "start", "end", "from", "since", "until"}))) {
    return {Role::kBound};
  }
  if (is_of_versions && is_bad) return {Role::kVersion, 2};
  if (is_of_versions) return {Role::kVersion, static_cast<int>(has({"version"}))};
  if (is_bad && words.size() == 1 && separator != ' ') return {Role::kVersion, 1};
  return fit_as_name(words, is_bad);
}

// A header names no package and no version.
bool has_data(std::string_view line) {
  const auto is_version = [](std::string_view word) {
    return word == "*" || accountability::is_plain_version(word) ||
           accountability::is_same_word(word, "all") || accountability::is_same_word(word, "any");
  };
  return line.find('@') != std::string_view::npos ||
         std::ranges::any_of(accountability::parts_of(line, " \t,;|:=<>\"'`"), is_version);
}

std::string in_quotes(const std::string& title) {
  return fmt::format("\"{}\"", accountability::clean_name(title));
}

}  // namespace

Result<std::optional<AdvisoryColumns>> AdvisoryColumns::of(std::string_view line) {
  const std::optional<AdvisoryColumns> none;
  AdvisoryColumns columns;
  if (const std::size_t at = line.find_first_of("\t;,|"); at != std::string_view::npos) {
    columns.separator = line[at];
  }
  auto titles = columns.cells_of(line);
  if (!titles || has_data(line)) return none;
  columns.titles = std::move(*titles);
  // A package may have the word in its name.
  if (columns.titles.size() == 1 && !accountability::is_same_word(line, "purl")) return none;
  std::map<Role, std::multimap<int, std::size_t, std::greater<>>> ranked;
  for (std::size_t i = 0; i < columns.titles.size(); ++i) {
    const Fit fit = fit_of(columns.titles[i], columns.separator);
    ranked[fit.role].emplace(fit.rank, i);
  }
  const bool has_versions = ranked.contains(Role::kVersion) || ranked.contains(Role::kBound) ||
                            ranked.contains(Role::kOtherVersion);
  if (!ranked.contains(Role::kPurl) && !(ranked.contains(Role::kName) && has_versions)) return none;
  if (ranked.contains(Role::kBound)) columns.bound = ranked[Role::kBound].begin()->second;
  for (const auto& [role, column] : {std::pair(Role::kPurl, &columns.purl),
                                     {Role::kScope, &columns.scope},
                                     {Role::kName, &columns.name},
                                     {Role::kVersion, &columns.version}}) {
    const auto& fitting = ranked[role];
    if (fitting.empty()) continue;
    const auto [rank, best] = *fitting.begin();
    if (fitting.count(rank) > 1) {
      return bad_input(fmt::format(
          "the columns {} and {} are ambiguous: remove the one that does not say what is bad",
          in_quotes(columns.titles[best]),
          in_quotes(columns.titles[std::next(fitting.begin())->second])));
    }
    *column = best;
  }
  return std::optional(std::move(columns));
}

bool AdvisoryColumns::is_title(std::string_view word) {
  return fit_of(word, ',').role != Role::kNone || is_about_a_package(words_of_title(word));
}

bool AdvisoryColumns::is_aligned(std::string_view row) const {
  if (separator != '\t') return separator == ' ';
  auto cells = accountability::fields_of(row, separator);
  return cells && std::erase(*cells, "") > 0 && cells->size() == titles.size();
}

Result<std::vector<std::string>> AdvisoryColumns::cells_of(std::string_view row) const {
  auto cells = accountability::fields_of(row, separator);
  if (cells && is_aligned(row)) std::erase(*cells, "");
  return cells;
}

std::string AdvisoryColumns::describe() const {
  std::vector<std::string> parts;
  for (const auto& [what, column] : {std::pair("purls", purl),
                                     {"groups", scope},
                                     {"names", name},
                                     {"versions", version},
                                     {"ranges", bound}}) {
    if (column) parts.push_back(fmt::format("{} in {}", what, in_quotes(titles[*column])));
  }
  return fmt::format("a table with {}", fmt::join(parts, ", "));
}

}  // namespace steward::cli
