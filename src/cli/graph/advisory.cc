#include "cli/graph/advisory.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "accountability/catalogue.h"
#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"

namespace steward::cli {

using namespace accountability;

namespace {

using Entries = std::vector<AdvisoryEntry>;
using enum AdvisoryColumns::Role;

constexpr std::size_t kMostVersions = 4096;  // More versions of one package count as a range.
constexpr std::size_t kMostWordsOfName = 16;
constexpr std::size_t kMostNames = 1 << 18;  // in a line; the others count as unused
constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz";
constexpr std::string_view kRangeWords[] = {
    "-",       "–",       "to",     "through", "thru",     "until",  "up",
    "before",  "after",   "below",  "above",   "prior",    "since",  "from",
    "earlier", "later",   "older",  "newer",   "lower",    "higher", "less",
    "greater", "between", "onward", "onwards", "previous", "all",    "any"};
constexpr std::string_view kFillers[] = {"and", "or", "=", "==", "version", "versions", "+", "•"};

bool is_filler(std::string_view word) { return std::ranges::count(kFillers, lower(word)) > 0; }

bool is_advisory_id(std::string_view word) {
  return word.starts_with("CVE-") || word.starts_with("GHSA-") || word.starts_with("MAL-");
}

bool is_date(std::string_view word) {
  return word.find_first_not_of(kDecimalDigits) == 4 && word[4] == '-' && word.size() >= 10 &&
         word[7] == '-';
}

// Unlike Debian's 5.6.0-0.2, 5.6.0/5.6.1 and 2.0-beta9-2.14.1 stand for several versions.
bool is_one_version(std::string_view word) {
  if (word.size() > kMaxNameBytes || !is_plain_version(word) || is_date(word)) return false;
  const std::vector<std::string_view> parts = parts_of(word, "-~");
  const auto ends_span = [&parts](std::string_view last) {
    return is_plain_version(last) && last.find('.') != kNowhere &&
           compare_versions("", parts[0], last) < 0;
  };
  return word.find("..") == kNowhere &&
         lower(word).find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz.+-~_:!@#^") ==
             kNowhere &&
         std::ranges::none_of(std::span(parts).subspan(1), ends_span);
}

// Typographic punctuation, symbols and emoji begin with the last four of these bytes in UTF-8.
bool can_be_name(std::string_view name) {
  if (const auto cpe = parse_cpe(name)) return !cpe->name.ends_with('*');
  if (parse_purl(name) || parse_checksum(name)) return true;
  return has_letter(name) && clean_name(name) == name && !name.ends_with('.') &&
         name.find("://") == kNowhere &&
         (name[0] != 'v' || !is_plain_version(name) || name.find('.') == kNowhere) &&
         name.find_first_of("!$&*<=>?[\\]^{}\xc2\xe2\xef\xf0") == kNowhere;
}

bool begins_name(std::string_view word) {
  const auto is_small = [](char c) { return c >= 'a' && c <= 'z'; };
  const std::string name = lower(split_version(word).name);
  if (name.empty() || parse_checksum(word)) return !name.empty();
  if (is_plain_version(word)) {  // 7zip-bin and v8-compile-cache begin as versions do.
    return name.find('.') == kNowhere &&
           !std::ranges::search_n(name, 3, true, {}, is_small).empty();
  }
  const bool is_version = name.size() > 1 && name[0] == 'v' && name[1] >= '0' && name[1] <= '9';
  return (word[0] == '@' && word.find('/') != kNowhere) ||
         (is_small(name[0]) && !is_version && !is_range_word(word) && !is_filler(word));
}

// Whether the first of these words is neither a name nor about the versions of one.
bool is_skipped(std::span<const std::string_view> words, bool is_after_name) {
  const std::string_view word = words[0];
  if (is_after_name) return is_advisory_id(word) || word.find("://") != kNowhere;
  const bool is_heading = is_ecosystem(word.substr(0, word.find_last_not_of(':') + 1)) &&
                          words.size() > 1 && begins_name(words[1]);
  const bool is_bullet = word.find_first_not_of("-*[]") == kNowhere || word == "[x]";
  return is_heading || is_bullet || is_filler(word) || is_advisory_id(word);
}

// After a comma, a word such as "through" may describe a range or be the next package.
bool may_also_be_name(std::string_view word, std::string_view before) {
  return word.size() > 3 && is_range_word(word) && trim(before).ends_with(',');
}

// Each word is a name, or says something of the versions of the one before it.
Entries read_words(std::string_view line) {
  Entries all;
  std::optional<std::size_t> owner;  // the last name outside parentheses
  std::string heading;               // the ecosystem before the first name
  std::ptrdiff_t depth = 0;
  std::size_t end = 0;  // of the previous word
  const std::vector<std::string_view> words = words_in(line);
  for (std::size_t i = 0; i < words.size() && all.size() < kMostNames; ++i) {
    const std::string_view word = words[i];
    const std::string_view gap = line.substr(end, line.find(word, end) - end);
    end = std::min(line.size(), end + gap.size() + word.size());
    depth += std::ranges::count(gap, '(') - std::ranges::count(gap, ')');
    if (is_skipped(std::span(words).subspan(i), owner.has_value())) {
      heading += ecosystem_called(word.substr(0, word.find(':')));
      continue;
    }
    const bool is_name = !owner || begins_name(word);
    if (!is_name) all.back().add(word);
    const bool is_after_note = !is_name && depth <= 0 && *owner + 1 < all.size();  // 1 (gone), 2
    if (is_after_note && is_one_version(word) && !all[*owner].is_bare()) all[*owner].add(word);
    if (!is_name && !may_also_be_name(word, gap)) continue;
    if (owner ? depth <= 0 : has_letter(word)) owner = all.size();
    all.emplace_back(word).ecosystem += std::exchange(heading, "");
  }
  return all;
}

// A row has more cells than the header if the separator also stands between its versions.
std::string versions_in(const std::vector<std::string>& cells, const AdvisoryColumns& columns) {
  std::string versions = columns.text_of(cells, kVersion);
  const std::size_t width = columns.roles.size();
  const auto rest = std::span(std::ranges::find(columns.roles, kVersion), columns.roles.end());
  const std::size_t shift = rest.empty() ? 0 : rest.size() - 1;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i >= width) versions += " " + cells[cells[i - shift].empty() ? i : i - shift];
    if (cells[i].find_first_not_of("<=>") == kNowhere) versions += " " + cells[i];
  }
  return versions;
}

// A cell with several words may be one name or several, so it counts as both.
Entries read_cell(const std::string& cell, std::string_view scope) {
  const std::vector<std::string_view> words = words_in(cell);
  Entries all = words.size() > 1 ? read_words(cell) : Entries();
  if (words.size() == 1 || can_be_name(cell)) all.emplace_back(words.size() == 1 ? words[0] : cell);
  const std::vector<std::string_view> groups = words_in(scope.substr(0, kMaxNameBytes));
  const bool has_group = cell.find_first_of("/:") != kNowhere;
  if (groups.empty() || has_group || words.size() > kMostWordsOfName) return all;
  for (AdvisoryEntry& one : all) one.package.insert(0, std::string(groups[0]) + "/");
  return all;
}

std::vector<FixedVersion> fixed_in(const std::vector<std::string>& cells,
                                   const AdvisoryColumns& columns) {
  std::string phrases;
  for (std::size_t i = 0; i < std::min(cells.size(), columns.roles.size()); ++i) {
    if (columns.roles[i] == kSafe)
      phrases += columns.titles[i].substr(0, kMaxNameBytes) + ": " + cells[i] + ";";
  }
  std::vector<FixedVersion> fixed = take_fixed_versions(phrases, ' ');
  for (FixedVersion& one : fixed) one.label.clear();
  return fixed;
}

AdvisoryLine read_row(std::string_view line, const AdvisoryColumns& columns) {
  const auto cells = columns.cells_of(line);
  if (!cells) return {read_words(line)};
  const auto text = [&](AdvisoryColumns::Role role) { return columns.text_of(*cells, role); };
  const bool has_purl = !columns.has(kName) || text(kPurl).find("pkg:") != kNowhere;
  const std::string versions = versions_in(*cells, columns);
  const std::vector<std::string_view> words = words_in(versions);
  AdvisoryLine out{read_cell(text(has_purl ? kPurl : kName), text(kScope))};
  const auto is_entry = [](auto word) {
    return begins_name(word) && word.find('@', 1) != kNowhere;
  };
  const bool has_name = !out.entries.empty() && out.entries.size() <= kMostWordsOfName + 1;
  if (!has_name || std::ranges::any_of(words, is_entry)) return {read_words(line)};
  for (AdvisoryEntry& one : out.entries) {
    for (const std::string_view word : words) one.add(word);
    one.is_range |= columns.has(kBound);
    if (one.ecosystem.empty()) one.ecosystem = ecosystem_called(text(kEcosystem));
  }
  out.is_row = columns.separator != ' ' && cells->size() == columns.titles.size();
  out.fixed = fixed_in(*cells, columns);
  out.details = text(kScope) + " " + text(kName);
  if (out.is_row) out.details += " " + text(kDetail) + " " + text(kEcosystem);
  return out;
}

// A header may have been prose, so the other packages that a line has as words count too.
void add_guesses(std::string_view line, bool has_version_column, AdvisoryLine& out) {
  std::set<std::string> known;
  for (const AdvisoryEntry& one : out.entries) known.insert(has_version_column ? one.package : "");
  bool takes_bare = out.is_header || !has_version_column;  // only the first name
  for (AdvisoryEntry& one : read_words(line)) {
    const bool counts = (takes_bare || !one.is_bare()) && !known.contains(one.package) &&
                        !(out.is_header && AdvisoryColumns::is_title(one.package));
    takes_bare &= !has_letter(one.package);
    if (counts) out.entries.emplace_back(std::move(one)).is_guess = true;
  }
}

// "Source:" is a label and no package. Row numbers and the like may come before the first name.
AdvisoryLine read_entries(std::string_view text, const std::optional<AdvisoryColumns>& table) {
  AdvisoryLine line = table ? read_row(text, *table) : AdvisoryLine{read_words(text)};
  Entries& all = line.entries;
  const auto labels = std::erase_if(all, [](auto& one) { return one.has_colon && one.is_bare(); });
  const auto named = std::ranges::find_if(all, has_letter, &AdvisoryEntry::package);
  line.is_understood = labels == 0 && named != all.end() &&
                       std::ranges::none_of(named, all.end(), &AdvisoryEntry::is_guess);
  for (AdvisoryEntry& one : all) one.is_guess |= !line.is_understood && one.is_bare();
  return line;
}

bool is_blank(std::string_view line) {
  return !has_letter(line) && line.find_first_of(kDecimalDigits) == kNowhere;
}

}  // namespace

AdvisoryEntry::AdvisoryEntry(std::string_view word) : has_colon(word.ends_with(':')) {
  const auto [name, version] = split_version(word);
  package = name;
  ecosystem = ecosystem_named_by(word);
  is_guess = !can_be_name(name);
  add(version);
}

void AdvisoryEntry::add(std::string_view word) {
  if (is_range) return;
  word.remove_prefix(std::min(word.size(), word.find_first_not_of("@=")));
  if (word.ends_with('.') || word.ends_with(':')) word.remove_suffix(1);
  const bool opens = word.starts_with('[') && !open_bracket;
  if (opens) open_bracket = versions.size();
  const bool closes = word.ends_with(']') && open_bracket;
  word = word.substr(opens ? 1 : 0, word.size() - (opens ? 1 : 0) - (closes ? 1 : 0));
  // In brackets, a plain number may refer to a footnote.
  const bool may_be_footnote = open_bracket && word.find('.') == kNowhere;
  if (is_one_version(word) && !may_be_footnote && versions.size() < kMostVersions) {
    versions.emplace_back(word);
  } else if (!word.empty() && !is_filler(word)) {
    is_range = true;
  }
  if (!closes) return;
  const std::size_t count = versions.size() - *open_bracket;
  if (count == 2) pairs.push_back(*open_bracket);
  is_range |= count < 2 && !opens;  // as Maven's [2.0,]
  open_bracket.reset();
}

AdvisoryLine read_advisory_line(std::string_view line, bool begins_block,
                                std::optional<AdvisoryColumns>& table) {
  const bool is_fence =
      line.starts_with("```") && lower(line).find_first_not_of(kLetters, 3) == kNowhere;
  if (is_fence || is_blank(line)) return {};
  const auto header = AdvisoryColumns::of(line);
  const bool is_in_table = header && table && !begins_block && table->titles != header->titles &&
                           (table->separator != ' ' || header->separator == ' ');
  const bool is_header = header && !(header->is_weak && is_in_table);
  if (is_header) table = header;
  std::string rest(line);
  const std::vector<FixedVersion> fixed = take_fixed_versions(rest, table ? table->separator : ' ');
  AdvisoryLine out{.is_header = is_header};
  if (!is_header && !is_blank(rest)) out = read_entries(rest, table);
  out.fixed.insert(out.fixed.end(), fixed.begin(), fixed.end());
  const bool may_be_prose = table && (table->is_weak || (is_header && is_in_table));
  if (may_be_prose) add_guesses(rest, table->has(kVersion), out);
  return out;
}

bool fits_columns(std::string_view line, const AdvisoryColumns& columns) {
  const auto cells = columns.cells_of(line);
  if (!cells || cells->size() < 2 || AdvisoryColumns::of(line)) return false;
  if (columns.text_of(*cells, kPurl).find("pkg:") != kNowhere) return true;
  const std::string name = columns.text_of(*cells, kName);
  const std::string versions = columns.text_of(*cells, kVersion);
  const Entries named = read_words(name);
  return !named.empty() && has_letter(name) &&
         std::ranges::all_of(named, &AdvisoryEntry::is_bare) &&
         (lower(trim(versions)) == "unknown" ||
          std::ranges::none_of(words_in(versions), begins_name));
}

std::vector<std::string_view> words_in(std::string_view text) {
  std::vector<std::string_view> words = parts_of(text, " \t,;|\"'`()");
  for (std::string_view& word : words) {  // Markdown's emphasis
    while (word.size() > 2 && (word[0] == '*' || word[0] == '_') && word.ends_with(word[0])) {
      word = word.substr(1, word.size() - 2);
    }
  }
  // Maven writes an open range as (2.0,2.15).
  for (std::size_t open = 0; (open = text.find('(', open)) != kNowhere; ++open) {
    const std::string_view inside = text.substr(open, text.find_first_of(" ()", open + 1) - open);
    if (inside.find(',') != kNowhere && !inside.ends_with(',')) words.emplace_back("*");
  }
  return words;
}

// In UTF-8, the letters of other scripts begin with these bytes.
bool has_letter(std::string_view word) {
  return std::ranges::any_of(lower(word), [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 0xc3 && c < 0xef && c != 0xe2);
  });
}

bool is_range_word(std::string_view word) {
  return std::ranges::count(kRangeWords, lower(word)) > 0;
}

bool is_neutral(std::string_view word) {
  return (is_filler(word) && word != "+") || is_ecosystem(word) || is_advisory_id(word) ||
         is_date(word);
}

}  // namespace steward::cli
