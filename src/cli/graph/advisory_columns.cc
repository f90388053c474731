// Finds out from the header of an advisory's table which columns hold the names and the versions.

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "accountability/alias.h"
#include "accountability/plain_text.h"
#include "accountability/version.h"
#include "cli/graph/advisory.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::size_t kMostColumnsOfRole = 4;
// Most words with a hyphen are packages, but these are titles.
constexpr std::string_view kHyphenatedTitles[] = {
    "package-name", "package-version", "affected-version", "affected-versions", "version-range"};
constexpr std::string_view kBadStems = "affected vulnerable bad compromised malicious infected";
constexpr std::string_view kAboutStems =
    "type packagetype manager packagemanager ecosystem registry url link";

// Of several columns with one role, those with the highest rank are taken.
struct Fit {
  AdvisoryColumns::Columns AdvisoryColumns::*role = nullptr;
  int rank = 0;
  bool is_qualified = false;
};

// The words of a title in lower case, as of "Package name", package_name or packageName.
struct Title {
  explicit Title(std::string_view text, std::size_t ending = kMaxNameBytes) : most_ending(ending) {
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
    return std::ranges::count_if(words, [this, stems](const std::string& word) {
      for (std::string_view rest = stems; !rest.empty();) {
        const std::string_view stem = take_until(rest, ' ');
        if (!word.starts_with(stem) || word.size() > stem.size() + most_ending) continue;
        return word.find('-') == kNowhere;
      }
      return false;
    });
  }
  bool has(std::string_view stems) const { return count(stems) > 0; }

  std::size_t most_ending;
  std::vector<std::string> words;
};

// "Package" is a surer title than "Name", and that is surer than "Product" or "Package size".
Fit fit_as_name(const Title& title) {
  if (title.has("purl") || (title.has("package") && title.has("url")))
    return {&AdvisoryColumns::purl};
  if (title.has("namespace scope group")) return {&AdvisoryColumns::scope};
  if (title.has(kAboutStems)) return {};
  const bool is_plain = title.words.size() == 1 || title.has(kBadStems) || title.has("name id") ||
                        std::ranges::any_of(title.words, is_ecosystem);
  const bool is_sure = title.has("package artifact component library");
  const bool is_likely =
      title.has(title.words.size() == 1 ? "module dependency name" : "module dependency");
  if (!is_sure && !is_likely) return {title.has("product") ? &AdvisoryColumns::name : nullptr};
  return {&AdvisoryColumns::name, (is_sure ? 2 : 1) * static_cast<int>(is_plain)};
}

// Where spaces separate the titles, "Affected packages" is a heading and not two columns.
Fit fit_of(const Title& title, char separator) {
  const std::vector<std::string>& words = title.words;
  const bool is_bad = title.has(kBadStems);
  const bool is_alone = words.size() == 1 && separator != ' ';
  if (title.has("fix patch safe unaffected latest clean recommend resol good upgrade remedi") ||
      (is_bad && words[0] == "not") || (words.size() > 1 && words[0] == "update") ||
      (is_alone && words[0] == "from")) {
    return {&AdvisoryColumns::other};
  }
  const bool is_version = title.has("version range release") && !title.has("date time released");
  const bool is_end = title.has("first last min max start end from since until before below") ||
                      std::ranges::count(words, "up") > 0;
  if (title.has("introduced") || ((is_version || is_bad) && is_end))
    return {&AdvisoryColumns::bound};
  if (!is_version)
    return is_bad && is_alone ? Fit{&AdvisoryColumns::version, 1} : fit_as_name(title);
  const auto known = title.count(kBadStems) + title.count("version range release package") +
                     std::ranges::count(words, "s");
  const int rank = is_bad ? 2 : static_cast<int>(title.has("version range"));
  return {&AdvisoryColumns::version, rank, known < std::ssize(words)};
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
  if (out.titles.size() == 1 && !is_same_word(line, "purl")) return {};  // It may be a package.
  std::map<Columns*, int> best;
  for (std::size_t i = 0; i < out.titles.size(); ++i) {
    const Fit fit = fit_of(Title(out.titles[i]), out.separator);
    if (fit.role == nullptr) continue;
    Columns& tied = out.*fit.role;
    if (fit.rank > best[&tied]) tied.clear();
    best[&tied] = std::max(best[&tied], fit.rank);
    if (fit.rank == best[&tied] && tied.size() < kMostColumnsOfRole) tied.push_back(i);
    out.is_qualified |= fit.is_qualified;
  }
  const bool has_versions = !out.version.empty() || !out.bound.empty() || !out.other.empty();
  if (out.purl.empty() && (out.name.empty() || !has_versions)) return {};
  out.is_weak = out.purl.empty() &&
                (out.version.empty() || !Title(out.titles[out.version[0]]).has("version range") ||
                 !Title(out.titles[out.name[0]]).has("package artifact component library name"));
  return out;
}

bool AdvisoryColumns::is_title(std::string_view word) {
  const Title title(word, 2);  // "fixed", but not "typescript"
  return fit_of(title, ',').role != nullptr || title.has(kAboutStems);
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
  std::vector<std::string> parts;
  const std::pair<std::string, Columns> roles[] = {{"purls", purl},
                                                   {"groups", scope},
                                                   {"names", name},
                                                   {"versions", version},
                                                   {"ranges", bound}};
  for (const auto& [what, all] : roles) {
    for (const std::size_t i : all) parts.push_back(what + " in \"" + clean_name(titles[i]) + "\"");
  }
  return fmt::format("a table with {}", fmt::join(parts, ", "));
}

}  // namespace steward::cli
