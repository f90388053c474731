#include "cli/graph/advisory.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "accountability/alias.h"
#include "accountability/catalogue.h"
#include "accountability/plain_text.h"
#include "accountability/version.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::size_t kMostShownBytes = 80;
constexpr std::size_t kMostVersions = 4096;  // More versions of one package count as a range.
constexpr std::size_t kMostVersionBytes = 256;
constexpr std::size_t kMostWordsOfName = 16;
constexpr std::size_t kMostMentions = 4096;  // in one line
constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kBetweenWords = " \t,;|\"'`()";
constexpr std::string_view kRangeWords[] = {
    "-",     "–",      "to",    "through", "thru",    "until",   "up",       "before", "after",
    "below", "above",  "prior", "since",   "from",    "earlier", "later",    "older",  "newer",
    "lower", "higher", "less",  "greater", "between", "onwards", "previous", "all",    "any"};
constexpr std::string_view kFillers[] = {"and",      "or", "=", "==", "version",
                                         "versions", "-",  "*", "+",  "•"};

template <class Words>
bool is_among(std::string_view word, const Words& words) {
  return std::ranges::count(words, lower(word)) > 0;
}

// 2.0-2.14.1 or 2.0-beta9-2.14.1, and not Debian's 5.6.0-0.2.
bool is_span(std::string_view version) {
  const std::vector<std::string_view> parts = parts_of(version, "-~");
  return std::ranges::any_of(std::span(parts).subspan(1), [&parts](std::string_view last) {
    return is_plain_version(last) && last.find('.') != std::string_view::npos &&
           compare_versions("", parts[0], last) < 0;
  });
}

bool is_date(std::string_view word) {
  return word.find_first_not_of(kDigits) == 4 && word[4] == '-' && word.size() >= 10 &&
         word[7] == '-';
}

// Whatever else begins with a digit, such as 5.6.0/5.6.1, may stand for more than one version.
bool is_one_version(std::string_view word) {
  if (word.size() > kMostVersionBytes) return false;
  return is_plain_version(word) && word.find("..") == std::string_view::npos && !is_date(word) &&
         lower(word).find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz.+-~_:!@#^") ==
             std::string::npos &&
         !is_span(word);
}

// Letters of any script may stand in a name. Typographic punctuation, symbols and emoji may not,
// and in UTF-8 they begin with these bytes.
bool has_symbol(std::string_view name) {
  return name.find_first_of("\xc2\xe2\xef\xf0") != std::string_view::npos ||
         name.find("\xe3\x80") != std::string_view::npos;
}

bool can_be_name(std::string_view name) {
  if (name.size() > kMaxNameBytes) return false;
  if (const auto cpe = parse_cpe(name)) return !cpe->name.ends_with('*');
  if (parse_purl(name) || parse_checksum(name)) return true;
  const auto has = [name](std::string_view part) {
    return name.find(part) != std::string_view::npos;
  };
  const bool has_letter = std::ranges::any_of(lower(name), [](char c) {
    return (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80;
  });
  const bool is_version = name.starts_with('v') && has(".") &&
                          name.find_first_not_of("v0123456789.") == std::string_view::npos;
  return has_letter && name.find_first_of("!$&*<=>?[\\]^{}") == std::string_view::npos &&
         clean_name(name) == name && !has("://") && !has_symbol(name) && !name.ends_with('.') &&
         !name.starts_with('-') && !is_version;
}

// One package, and what is said of its versions.
class Named {
 public:
  // NAME, or that with a version or a range behind it.
  explicit Named(std::string_view word)
      : is_purl_(parse_purl(word).has_value()), awaits_version_(word.ends_with(':')) {
    const auto [name, version] = split_version(word);
    name_ = name;
    if (!version.empty()) add(version);
  }

  void add(std::string_view word) {
    word.remove_prefix(std::min(word.size(), word.find_first_not_of("@=")));
    if (word.ends_with('.') || word.ends_with(':')) word.remove_suffix(1);
    if (is_one_version(word) && versions_.size() < kMostVersions) {
      versions_.emplace_back(word);
    } else if (word == "-" || word == "*" || !(word.empty() || is_among(word, kFillers))) {
      is_range_ = true;
    }
  }

  const std::string& name() const { return name_; }
  bool has_versions() const { return is_range_ || !versions_.empty(); }

  Status add_to(std::vector<Advisory::Entry>& out) const {
    const bool is_cut_off = awaits_version_ && !has_versions();
    if (is_cut_off || !can_be_name(name_)) {
      return bad_input(fmt::format(
          "\"{}{}\" cannot be the name of a package: correct the line, or begin it with #",
          clean_name(name_.substr(0, kMostShownBytes)), is_cut_off ? ":" : ""));
    }
    if (is_range_ || versions_.empty()) {
      out.push_back({name_, is_range_});
      return {};
    }
    for (const std::string& version : versions_)
      out.push_back({name_ + (is_purl_ ? "@" : "=") + version});
    return {};
  }

 private:
  bool is_purl_;
  bool awaits_version_;
  std::string name_;
  std::vector<std::string> versions_;
  bool is_range_ = false;
};

// Maven writes an open range as (2.0,2.15).
std::vector<std::string_view> words_in(std::string_view text) {
  std::vector<std::string_view> words = parts_of(text, kBetweenWords);
  for (std::string_view& word : words) {  // Markdown's emphasis
    while (word.size() > 2 && (word[0] == '*' || word[0] == '_') && word.ends_with(word[0])) {
      word = word.substr(1, word.size() - 2);
    }
  }
  for (std::size_t open = text.find('('); open != std::string_view::npos;
       open = text.find('(', open + 1)) {
    const std::string_view inside = text.substr(open, text.find_first_of(" ()", open + 1) - open);
    if (inside.find(',') != std::string_view::npos && !inside.ends_with(','))
      words.emplace_back("*");
  }
  return words;
}

// 7zip-bin and v8-compile-cache begin as versions do.
bool has_word_and_no_dot(std::string_view word) {
  const std::string name = lower(split_version(word).name);
  if (name.find('.') != std::string::npos) return false;
  std::size_t letters = 0;
  for (const char c : name) {
    letters = c >= 'a' && c <= 'z' ? letters + 1 : 0;
    if (letters == 3) return true;
  }
  return false;
}

bool begins_name(std::string_view word) {
  if (is_plain_version(word)) return parse_checksum(word) || has_word_and_no_dot(word);
  const char first = lower(word.substr(0, 1))[0];
  const bool is_scope = first == '@' && word.find('/') != std::string_view::npos;
  const bool is_version = word.size() > 1 && first == 'v' && word[1] >= '0' && word[1] <= '9';
  return is_scope || parse_checksum(word) ||
         (first >= 'a' && first <= 'z' && !is_version && !is_among(word, kRangeWords) &&
          !is_among(word, kFillers));
}

bool is_name_with_version(std::string_view word) {
  return begins_name(word) && word.find('@', 1) != std::string_view::npos;
}

std::string cell_at(const std::vector<std::string>& fields, AdvisoryColumns::Column column) {
  return column && *column < fields.size() ? fields[*column] : "";
}

// A row has more fields than the header if the separator also stands between its versions.
std::string versions_in(const std::vector<std::string>& fields, const AdvisoryColumns& columns) {
  std::string versions = cell_at(fields, columns.version) + (columns.bound ? " *" : "");
  const std::size_t next = columns.version ? *columns.version + 1 : columns.titles.size();
  for (std::size_t i = columns.titles.size(); i < fields.size(); ++i) {
    versions += " " + fields[next + i - columns.titles.size()];
  }
  return versions;
}

// Moves the words after the first that are no names to the end of `versions`.
void move_versions(std::vector<std::string_view>& words, std::string& versions) {
  const auto rest = std::stable_partition(words.begin() + 1, words.end(), begins_name);
  for (const std::string_view word : std::span(rest, words.end())) (versions += " ") += word;
  words.erase(rest, words.end());
}

Result<std::vector<Advisory::Entry>> entries_of(const std::vector<Named>& all) {
  std::vector<Advisory::Entry> out;
  for (const Named& one : all) {
    if (Status status = one.add_to(out); !status) return status.error();
  }
  return out;
}

// "1." or "1)" at the beginning of a line.
bool is_list_number(std::string_view word, std::string_view line) {
  const std::size_t end = line.find_first_not_of("0123456789");
  return word.data() == line.data() && end > 0 && end != std::string_view::npos &&
         (line.substr(end).starts_with(". ") || line.substr(end).starts_with(") "));
}

// After a comma, a word such as "through" may describe a range or be the next package.
bool may_also_be_name(std::string_view word, std::string_view line) {
  if (word.size() < 4 || !is_among(word, kRangeWords)) return false;
  return trim(line.substr(0, static_cast<std::size_t>(word.data() - line.data()))).ends_with(',');
}

// Each word is a name, or says something of the versions of the one before it.
Result<std::vector<Advisory::Entry>> read_words(std::string_view line) {
  std::vector<Named> all;
  const std::vector<std::string_view> words = words_in(line);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool is_heading =
        is_ecosystem(word.ends_with(':') ? word.substr(0, word.size() - 1) : word) &&
        i + 1 < words.size() && begins_name(words[i + 1]);
    const bool is_advisory =
        word.starts_with("CVE-") || word.starts_with("GHSA-") || word.starts_with("MAL-");
    const bool is_opening = is_heading || is_among(word, kFillers) || is_list_number(word, line);
    if (is_advisory || (all.empty() ? is_opening : word.find("://") != std::string_view::npos))
      continue;
    const bool is_name = all.empty() || begins_name(word);
    if (!is_name) all.back().add(word);
    if (is_name || may_also_be_name(word, line)) all.emplace_back(word);
  }
  return entries_of(all);
}

// A cell of one word may be a name to which the versions of its row belong. In a longer text, only
// a word with a version counts as a name.
std::vector<Named> named_in_cell(std::string_view cell,
                                 std::span<const std::string_view> versions) {
  std::vector<Named> all;
  const std::vector<std::string_view> words = words_in(cell);
  for (const std::string_view word : words) {
    if (begins_name(word) && !is_ecosystem(word)) {
      all.emplace_back(word);
    } else if (!all.empty() && is_plain_version(word)) {
      all.back().add(word);
    }
  }
  if (words.size() > 1) {
    std::erase_if(all, [](const Named& one) { return !one.has_versions(); });
  } else if (!all.empty() && !all[0].has_versions() && versions.size() <= kMostWordsOfName) {
    for (const std::string_view version : versions) {
      all[0].add(version.size() > kMostVersionBytes ? "*" : version);
    }
  }
  return all;
}

Named with_versions_anywhere(std::string_view name, std::string_view row) {
  Named named(name);
  for (const std::string_view word : words_in(row)) {
    if (!begins_name(word) && !is_date(word)) named.add(word);
  }
  return named;
}

// Markdown's fence around code, perhaps with the name of a language.
bool is_fence(std::string_view line) {
  return line.starts_with("```") &&
         lower(line).find_first_not_of("abcdefghijklmnopqrstuvwxyz", 3) == std::string::npos;
}

}  // namespace

Result<std::vector<Advisory::Entry>> Advisory::read(std::string_view line, bool begins_block) {
  const bool is_rule = line.find_first_not_of("-=:|+ ") == std::string_view::npos;
  if (is_rule || is_fence(line)) return std::vector<Entry>();
  auto header = AdvisoryColumns::of(line);
  if (!header) return header.error();
  if (!*header) return columns_ ? read_row(line) : read_words(line);
  if (!begins_block && columns_ && columns_->titles != (*header)->titles) {
    return bad_input(
        "this may be a row or the header of another table: reword the row, or put an empty line "
        "before the header");
  }
  columns_ = std::move(*header);
  return std::vector<Entry>();
}

std::vector<std::string> Advisory::mentions(std::string_view line) const {
  if (!columns_ || is_fence(line)) return {};
  const auto fields = columns_->cells_of(line);
  if (!fields) return {};
  if (*fields == columns_->titles) {
    const std::vector<std::string_view> words = words_in(line);
    if (words.empty() || AdvisoryColumns::is_title(words[0])) return {};
    return {std::string(words[0])};
  }
  const std::string name = cell_at(*fields, columns_->name);
  const std::string versions = versions_in(*fields, *columns_);
  const std::vector<std::string_view> version_words = words_in(versions);
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < fields->size(); ++i) {
    if (i == columns_->name || i == columns_->purl || i == columns_->scope) continue;
    for (const Named& one : named_in_cell((*fields)[i], version_words)) {
      // What cannot be a name is left out.
      if (one.name() != name && entries.size() < kMostMentions) (void)one.add_to(entries);
    }
  }
  if (columns_->is_aligned(line)) {
    const Named own = with_versions_anywhere(name, line);
    if (own.has_versions()) (void)own.add_to(entries);
  }
  std::vector<std::string> names(entries.size());
  std::ranges::transform(entries, names.begin(), &Entry::name);
  return names;
}

std::string Advisory::reading() const {
  return columns_ ? columns_->describe() : "names, each with the versions that follow it";
}

// A cell with several words may be one name or several, so it counts as both.
Result<std::vector<Advisory::Entry>> Advisory::read_row(std::string_view line) const {
  const auto fields = columns_->cells_of(line);
  if (!fields) return read_words(line);
  const auto at = [&fields](AdvisoryColumns::Column column) { return cell_at(*fields, column); };
  const bool has_purl = !columns_->name || at(columns_->purl).find("pkg:") != std::string::npos;
  const std::string cell = at(has_purl ? columns_->purl : columns_->name);
  std::vector<std::string_view> names = words_in(cell);
  const std::string own_versions = at(columns_->version);
  if (names.empty() && !own_versions.empty()) {
    return bad_input("the row has a version and no name: repeat the name in each row");
  }
  if (names.empty() || std::ranges::any_of(words_in(own_versions), is_name_with_version)) {
    return read_words(line);
  }
  if (names.size() > kMostWordsOfName) return bad_input("too many names: give each a row");
  std::string versions = versions_in(*fields, *columns_);
  if (names.size() > 1) {
    move_versions(names, versions);
    if (can_be_name(cell)) names.emplace_back(cell);
  }
  const bool has_group = has_purl || cell.find_first_of("/:") != std::string::npos;
  const std::string group = has_group ? "" : at(columns_->scope);
  const std::vector<std::string_view> groups = words_in(group);
  const std::string prefix = groups.empty() ? "" : std::string(groups[0]) + "/";
  std::vector<Named> all;
  for (const std::string_view name : names) {
    Named& one = all.emplace_back(prefix + std::string(name));
    for (const std::string_view word : words_in(versions)) one.add(word);
  }
  return entries_of(all);
}

}  // namespace steward::cli
