#include "cli/graph/advisory_columns.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <map>
#include <utility>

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

Fit fit_of(const std::string& title) {
  const auto has = [&title](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(
        words, [&title](std::string_view word) { return title.find(word) != std::string::npos; });
  };
  if (has({"fix", "patch", "safe", "unaffected", "not affected", "latest", "clean", "recommend"})) {
    return {Role::kOtherVersion};
  }
  const bool is_of_versions = has({"version", "range", "release"}) && !has({"date", "time"});
  if (has({"introduced", "last affected"}) ||
      (is_of_versions &&
       has({"first", "last", "min", "max", "start", "end ", "from", "since", "until"}))) {
    return {Role::kBound};
  }
  if (is_of_versions) {
    const bool is_bad =
        has({"affected", "vulnerable", "bad", "compromised", "malicious", "infected"});
    return {Role::kVersion, is_bad ? 2 : has({"version"}) ? 1 : 0};
  }
  if (has({"purl", "package url"})) return {Role::kPurl};
  if (has({"namespace", "scope", "group"})) return {Role::kScope};
  if (has({"type", "manager", "ecosystem", "registry", "url", "link"})) return {};
  if (has({"package", "component", "artifact", "library", "module"})) {
    return {Role::kName, has({"name"}) || !has({" ", "_"}) ? 1 : 0};
  }
  return {title == "name" ? Role::kName : Role::kNone};
}

// A header names no package and no version.
bool has_data(std::string_view line) {
  return line.find('@') != std::string_view::npos ||
         std::ranges::any_of(accountability::parts_of(line, " \t,;|:=<>\"'`"),
                             accountability::is_plain_version);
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
  auto titles = accountability::fields_of(line, columns.separator);
  if (!titles || has_data(line)) return none;
  columns.titles = std::move(*titles);
  // A package may have the word in its name.
  if (columns.titles.size() == 1 && !accountability::is_same_word(line, "purl")) return none;
  std::map<Role, std::multimap<int, std::size_t, std::greater<>>> ranked;
  for (std::size_t i = 0; i < columns.titles.size(); ++i) {
    const Fit fit = fit_of(accountability::lower(columns.titles[i]));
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
