#include "cli/graph/advisory.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "accountability/alias.h"
#include "accountability/plain_text.h"
#include "accountability/version.h"

namespace steward::cli {

using namespace accountability;

namespace {

using Entries = std::vector<AdvisoryEntry>;

constexpr std::size_t kMostVersions = 4096;  // More versions of one package count as a range.
constexpr std::size_t kMostVersionBytes = 256;
constexpr std::size_t kMostWordsOfName = 16;
constexpr std::size_t kMostNames = 1 << 18;  // in a line; find_mentions() still sees the others
constexpr std::string_view kDigits = "0123456789";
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
  return word.find_first_not_of(kDigits) == 4 && word[4] == '-' && word.size() >= 10 &&
         word[7] == '-';
}

// Unlike Debian's 5.6.0-0.2, 5.6.0/5.6.1 and 2.0-beta9-2.14.1 stand for several versions.
bool is_one_version(std::string_view word) {
  if (word.size() > kMostVersionBytes || !is_plain_version(word) || is_date(word)) return false;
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
  return Advisory::has_letter(name) && clean_name(name) == name && !name.ends_with('.') &&
         name.find("://") == kNowhere &&
         !(name[0] == 'v' && is_plain_version(name) && name.find('.') != kNowhere) &&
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
         (is_small(name[0]) && !is_version && !Advisory::is_range_word(word) && !is_filler(word));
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
  return word.size() > 3 && Advisory::is_range_word(word) && trim(before).ends_with(',');
}

// Each word is a name, or says something of the versions of the one before it.
Entries read_words(std::string_view line) {
  Entries all;
  std::optional<std::size_t> owner;  // the last name outside parentheses
  std::ptrdiff_t depth = 0;
  std::size_t end = 0;  // of the previous word
  const std::vector<std::string_view> words = Advisory::words_in(line);
  for (std::size_t i = 0; i < words.size() && all.size() < kMostNames; ++i) {
    const std::string_view word = words[i];
    const std::string_view gap = line.substr(end, line.find(word, end) - end);
    end = std::min(line.size(), end + gap.size() + word.size());
    depth += std::ranges::count(gap, '(') - std::ranges::count(gap, ')');
    if (is_skipped(std::span(words).subspan(i), owner.has_value())) continue;
    const bool is_name = !owner || begins_name(word);
    if (!is_name) all.back().add(word);
    const bool is_after_note =
        !is_name && depth <= 0 && *owner + 1 < all.size();  // 1.0 (gone), 1.1
    if (is_after_note && is_one_version(word) && !all[*owner].is_bare()) all[*owner].add(word);
    if (!is_name && !may_also_be_name(word, gap)) continue;
    if (owner ? depth <= 0 : Advisory::has_letter(word)) owner = all.size();
    all.emplace_back(word);
  }
  return all;
}

std::string cell_at(const std::vector<std::string>& cells, std::size_t column) {
  return column < cells.size() ? cells[column] : "";
}

std::string versions_in(const std::vector<std::string>& cells, const AdvisoryColumns& columns) {
  std::string versions;
  std::string others;  // such as "all", or the "yes" under the title "Malicious"
  for (const std::size_t column : columns.version) {
    const std::string cell = cell_at(cells, column);
    (cell.find_first_of(kDigits) == kNowhere ? others : versions) += " " + cell;
  }
  if (versions.empty()) versions = others;
  // A row has more cells than the header if the separator also stands between its versions.
  const std::size_t width = columns.titles.size();
  const std::size_t next = columns.version.empty() ? width : columns.version[0] + 1;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i >= width) versions += " " + cells[cells[next + i - width].empty() ? i : next + i - width];
    if (cells[i].find_first_not_of("<=>") == kNowhere) versions += " " + cells[i];
  }
  return versions;
}

// A cell with several words may be one name or several, so it counts as both.
Entries read_cell(const std::string& cell, std::string_view scope) {
  const std::vector<std::string_view> words = Advisory::words_in(cell);
  Entries all = words.size() > 1 ? read_words(cell) : Entries();
  if (words.size() == 1 || can_be_name(cell)) all.emplace_back(words.size() == 1 ? words[0] : cell);
  const std::vector<std::string_view> groups = Advisory::words_in(scope.substr(0, kMaxNameBytes));
  const bool has_group = cell.find_first_of("/:") != kNowhere;
  if (groups.empty() || has_group || words.size() > kMostWordsOfName) return all;
  for (AdvisoryEntry& one : all) one.package.insert(0, std::string(groups[0]) + "/");
  return all;
}

Entries read_row(std::string_view line, const AdvisoryColumns& columns) {
  const auto cells = columns.cells_of(line);
  if (!cells) return read_words(line);
  const bool has_purl =
      !columns.purl.empty() &&
      (columns.name.empty() || cell_at(*cells, columns.purl[0]).find("pkg:") != kNowhere);
  const std::string scope = columns.scope.empty() ? "" : cell_at(*cells, columns.scope[0]);
  const std::string versions = versions_in(*cells, columns);
  const std::vector<std::string_view> words = Advisory::words_in(versions);
  Entries all;
  for (const std::size_t column : has_purl ? columns.purl : columns.name) {
    std::ranges::move(read_cell(cell_at(*cells, column), scope), std::back_inserter(all));
  }
  const bool has_entry_as_version = std::ranges::any_of(words, [](std::string_view word) {
    return begins_name(word) && word.find('@', 1) != kNowhere;
  });
  if (all.empty() || all.size() > kMostWordsOfName + 1 || has_entry_as_version) {
    const bool lacks_name = all.empty() && !words.empty() && !has_entry_as_version;
    all = read_words(line);
    for (AdvisoryEntry& one : all) one.is_guess |= lacks_name;
    return all;
  }
  for (AdvisoryEntry& one : all) {
    for (const std::string_view word : words) one.add(word);
    one.is_range |= !columns.bound.empty();
  }
  return all;
}

// The header may have been prose, so the other packages that the row has as words count too.
void add_guesses(std::string_view line, const AdvisoryColumns& columns, Entries& all) {
  std::set<std::string> known;
  for (const AdvisoryEntry& one : all) known.insert(one.package);
  bool is_first = true;
  for (AdvisoryEntry& one : read_words(line)) {
    const bool is_exact = !one.is_bare() && !one.has_range();
    const bool counts =
        columns.version.empty() ? is_exact || is_first : is_exact && !known.contains(one.package);
    is_first = is_first && !Advisory::has_letter(one.package);
    if (counts) all.emplace_back(std::move(one)).is_guess = true;
  }
}

}  // namespace

AdvisoryEntry::AdvisoryEntry(std::string_view word) : has_colon(word.ends_with(':')) {
  const auto [name, version] = split_version(word);
  package = name;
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

// A header may still be a row that begins with a package, so that entry can remain as a guess.
bool Advisory::take_header(std::string_view line, bool begins_block, Entries& as_row) {
  auto header = AdvisoryColumns::of(line);
  if (!header) return false;
  const bool is_in_table = columns && !begins_block && columns->titles != header->titles &&
                           (columns->separator != ' ' || header->separator == ' ');
  if (header->is_weak && is_in_table) return false;
  const bool may_be_row = (header->is_weak || is_in_table) && !as_row.empty() &&
                          !AdvisoryColumns::is_title(as_row[0].package);
  as_row.erase(as_row.begin() + (may_be_row ? 1 : 0), as_row.end());
  if (may_be_row) as_row[0].is_guess = true;
  columns = std::move(header);
  return true;
}

AdvisoryLine Advisory::read(std::string_view line, bool begins_block) {
  const bool is_fence =
      line.starts_with("```") && lower(line).find_first_not_of(kLetters, 3) == kNowhere;
  if (is_fence || (!has_letter(line) && line.find_first_of(kDigits) == kNowhere)) return {};
  AdvisoryLine out{columns ? read_row(line, *columns) : read_words(line)};
  Entries& all = out.entries;
  out.is_header = take_header(line, begins_block, all);
  if (out.is_header) return out;
  // "Source:" is a label and no package. Row numbers and the like may come before the first name.
  const bool has_label =
      std::erase_if(all, [](auto& one) { return one.has_colon && one.is_bare(); }) > 0;
  const auto named = std::ranges::find_if(all, has_letter, &AdvisoryEntry::package);
  out.is_understood = !has_label && named != all.end() &&
                      std::ranges::none_of(named, all.end(), &AdvisoryEntry::is_guess);
  out.is_qualified = columns && columns->is_qualified;
  for (AdvisoryEntry& one : all) one.is_guess |= !out.is_understood && one.is_bare();
  if (out.is_understood) last_package = all.back().package.substr(0, kMaxNameBytes);
  if (!out.is_understood) out.continues = last_package;
  if (columns && columns->is_weak) add_guesses(line, *columns, all);
  return out;
}

std::vector<std::string_view> Advisory::words_in(std::string_view text) {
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
bool Advisory::has_letter(std::string_view word) {
  return std::ranges::any_of(lower(word), [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 0xc3 && c < 0xef && c != 0xe2);
  });
}

bool Advisory::is_range_word(std::string_view word) {
  return std::ranges::count(kRangeWords, lower(word)) > 0;
}

bool Advisory::is_neutral(std::string_view word) {
  return (is_filler(word) && word != "+") || is_ecosystem(word) || is_advisory_id(word) ||
         is_date(word);
}

}  // namespace steward::cli
