#include "cli/graph/advisory.h"

#include <algorithm>

#include "accountability/alias.h"
#include "accountability/plain_text.h"
#include "accountability/version.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::string_view kBetweenWords = " \t,;|\"`()";
constexpr std::string_view kRangeWords[] = {
    "-",     "–",     "to",    "through", "thru",    "until", "up",    "before", "after", "below",
    "above", "prior", "since", "from",    "earlier", "later", "older", "newer",  "all",   "any"};
constexpr std::string_view kFillers[] = {"and",      "or", "=", "==", "version",
                                         "versions", "-",  "*", "+",  "•"};
constexpr std::string_view kEcosystems[] = {"npm",    "pypi",  "maven", "cargo",    "go",
                                            "golang", "nuget", "gem",   "rubygems", "deb",
                                            "debian", "rpm",   "apk"};

template <class Words>
bool is_among(std::string_view word, const Words& words) {
  return std::ranges::count(words, lower(word)) > 0;
}

bool has_word(const std::string& text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words,
                             [&](auto word) { return text.find(word) != std::string::npos; });
}

// 2.0-2.14.1, and not Debian's 5.6.0-0.2.
bool is_span(std::string_view version) {
  const std::string_view first = take_until(version, '-');
  return is_plain_version(version) && version.find('.') != std::string_view::npos &&
         compare_versions("", first, version) < 0;
}

// One package, and what is said of its versions.
class Named {
 public:
  // NAME, or that with a version or a range behind it.
  explicit Named(std::string_view word) : is_purl_(parse_purl(word).has_value()) {
    if (is_purl_) word = word.substr(0, word.find_first_of("?#"));
    const bool is_whole = parse_cpe(word) || parse_checksum(word);
    const std::size_t begin = is_purl_ ? word.rfind('/') + 2 : 1;
    const std::size_t end =
        is_whole ? word.size() : std::min(word.size(), word.find_first_of("@=<>~^![", begin));
    name_ = word.substr(0, end);
    if (end < word.size()) add(word.substr(end));
  }

  void add(std::string_view word) {
    word.remove_prefix(std::min(word.size(), word.find_first_not_of("@=")));
    if (is_plain_version(word) && !is_span(word)) {
      versions_.emplace_back(word);
    } else if (word == "-" || word == "*" || !(word.empty() || is_among(word, kFillers))) {
      is_range_ = true;
    }
  }

  void add_to(std::vector<Advisory::Entry>& out) const {
    if (is_range_ || versions_.empty()) return out.push_back({name_, is_range_});
    for (const std::string& version : versions_)
      out.push_back({name_ + (is_purl_ ? "@" : "=") + version});
  }

 private:
  bool is_purl_;
  std::string name_;
  std::vector<std::string> versions_;
  bool is_range_ = false;
};

// Maven writes an open range as (2.0,2.15).
std::vector<std::string_view> words_in(std::string_view text) {
  std::vector<std::string_view> words = parts_of(text, kBetweenWords);
  for (std::size_t open = text.find('('); open != std::string_view::npos;
       open = text.find('(', open + 1)) {
    const std::string_view inside = text.substr(open, text.find_first_of(" ()", open + 1) - open);
    if (inside.find(',') != std::string_view::npos && !inside.ends_with(',')) words.push_back("*");
  }
  return words;
}

bool begins_name(std::string_view word) {
  const char first = lower(word.substr(0, 1))[0];
  const bool is_scope = first == '@' && word.find('/') != std::string_view::npos;
  const bool is_version = word.size() > 1 && first == 'v' && word[1] >= '0' && word[1] <= '9';
  return is_scope || parse_checksum(word) ||
         (first >= 'a' && first <= 'z' && !is_version && !is_among(word, kRangeWords) &&
          !is_among(word, kFillers));
}

// Each word is a name, or says something of the versions of the one before it.
std::vector<Advisory::Entry> read_words(std::string_view line) {
  std::vector<Named> all;
  const std::vector<std::string_view> words = words_in(line);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool is_heading =
        is_among(word, kEcosystems) && i + 1 < words.size() && begins_name(words[i + 1]);
    const bool is_advisory =
        word.starts_with("CVE-") || word.starts_with("GHSA-") || word.starts_with("MAL-");
    if (is_advisory || (all.empty() && (is_heading || is_among(word, kFillers)))) continue;
    if (all.empty() || begins_name(word)) {
      all.emplace_back(word);
    } else {
      all.back().add(word);
    }
  }
  std::vector<Advisory::Entry> out;
  for (const Named& one : all) one.add_to(out);
  return out;
}

}  // namespace

std::vector<Advisory::Entry> Advisory::read(std::string_view line) {
  if (take_header(line)) return {};
  return separator_ == 0 ? read_words(line) : read_row(line);
}

// Of several columns with versions, the one that says that they are affected.
bool Advisory::take_header(std::string_view line) {
  if (line.find_first_of("0123456789@") != std::string_view::npos) return false;
  Advisory found;
  found.separator_ =
      line.find_first_of("\t;,|") == line.npos ? ' ' : line[line.find_first_of("\t;,|")];
  const auto fields = fields_of(line, found.separator_);
  for (; fields && found.columns_ < fields->size(); ++found.columns_) {
    const std::size_t i = found.columns_;
    const std::string word = lower((*fields)[i]);
    if (has_word(word, {"fix", "patch", "safe", "unaffected"})) continue;
    if (has_word(word, {"version", "range"})) {
      if (!found.version_ || has_word(word, {"affected", "vulnerable", "bad"})) found.version_ = i;
    } else if (has_word(word, {"purl", "package url"})) {
      found.purl_ = i;
    } else if (has_word(word, {"namespace", "scope", "group"})) {
      found.scope_ = i;
    } else if (has_word(word, {"package", "component", "artifact", "library"}) &&
               !has_word(word, {"type", "manager"})) {
      found.name_ = i;
    } else if (word == "name" && !found.name_) {
      found.name_ = i;
    }
  }
  if (!found.purl_ && !(found.name_ && found.version_)) return false;
  *this = found;
  return true;
}

std::vector<Advisory::Entry> Advisory::read_row(std::string_view line) const {
  const auto fields = fields_of(line, separator_);
  if (!fields) return read_words(line);
  const auto at = [&](std::optional<std::size_t> i) {
    return i && *i < fields->size() ? (*fields)[*i] : "";
  };
  std::string name = at(purl_);
  if (name.empty()) name = at(scope_).empty() ? at(name_) : at(scope_) + "/" + at(name_);
  if (name.empty()) return read_words(line);
  if (name.starts_with("--")) return {};  // the rule under a header in Markdown
  std::string versions = at(version_);
  for (std::size_t i = columns_; i < fields->size(); ++i) versions += " " + (*fields)[i];
  Named one(name);
  for (const std::string_view word : words_in(versions)) one.add(word);
  std::vector<Entry> out;
  one.add_to(out);
  return out;
}

}  // namespace steward::cli
