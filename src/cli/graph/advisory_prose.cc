#include "cli/graph/advisory_prose.h"

#include <algorithm>
#include <span>

#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"
#include "cli/graph/advisory.h"

namespace steward::cli {

using namespace accountability;

namespace {

using ProseWords = std::span<const std::string_view>;

constexpr std::size_t kBytesBesideName = 128;
constexpr std::size_t kMostWordsOfFix = 64;
constexpr std::size_t kMostFixesOfLine = 4096;

// `choices` has a space before and after each word.
bool is_among(std::string_view word, std::string_view choices) {
  if (word.ends_with(':') || word.ends_with('.')) word.remove_suffix(1);
  return choices.find(" " + lower(word) + " ") != kNowhere;
}

std::string_view without_operator(std::string_view word) {
  for (const std::string_view sign : {"≤", "≥"}) {
    if (word.starts_with(sign)) word.remove_prefix(sign.size());
  }
  word.remove_prefix(std::min(word.size(), word.find_first_not_of("<>=^~")));
  return word.substr(0, word.find_last_not_of(".+") + 1);
}

// In prose, a number without a dot is usually a count or a year.
bool is_dotted_version(std::string_view word) {
  const std::size_t dot = word.find('.');
  return dot != kNowhere && is_plain_version(word.substr(0, dot));
}

bool begins_with_version(ProseWords words) {
  bool expects_number = false;
  bool is_after_all = false;
  for (const std::string_view word : words) {
    const std::string_view rest = without_operator(word);
    const bool has_operator = rest.data() != word.data();
    const bool is_noun = is_among(word, " version versions release releases ");
    if (is_dotted_version(rest) || (is_after_all && is_noun)) return true;
    if (is_plain_version(rest)) return expects_number || has_operator || rest[0] == 'v';
    const bool connects = has_operator || is_neutral(word) || is_range_word(word) ||
                          AdvisoryColumns::is_title(word) || is_among(word, " is in at than v ");
    if (!connects || word.ends_with('.')) return false;
    expects_number = has_operator || is_noun;
    is_after_all = is_among(word, " all any every ");
  }
  return false;
}

std::string_view gap_before(ProseWords words, std::size_t index) {
  return {words[index - 1].end(), words[index].begin()};
}

bool continues_phrase(ProseWords words, std::size_t index) {
  return index < words.size() && gap_before(words, index).find_first_of(",;|\t()") == kNowhere;
}

bool surely_means_fixed(std::string_view word) {
  return is_among(
      word,
      " fixed patched resolved unaffected remediated fixed-in fixed_in fixed-version "
      "fixed_version fixed_versions patched_version patched_versions first_patched_version ");
}

// Returns the number of words in a label such as "fixed in version", or 0 if none begins here.
std::size_t size_of_fix_label(ProseWords words) {
  const std::string_view head = words[0];
  const bool is_sure = surely_means_fixed(head);
  const bool is_noun = is_among(head, " fix patch safe clean good recommended solution ");
  if (!is_sure && !is_noun && !is_among(head, " upgrade update downgrade not ")) return 0;
  const bool is_denial = is_among(head, " not ");
  if (is_denial && !(continues_phrase(words, 1) && is_among(words[1], " affected vulnerable ")))
    return 0;
  std::size_t size = is_denial ? 2 : 1;
  while (continues_phrase(words, size) &&
         (is_among(words[size], " = >= ≥ - ") ||
          is_among(words[size], " in to with since from is version versions release available "))) {
    ++size;
  }
  if (size == words.size()) return 0;
  const bool has_colon =
      std::string_view(words[0].end(), words[size].begin()).find(':') != kNowhere;
  if (!has_colon && !continues_phrase(words, size)) return 0;
  if (is_sure || is_denial) return size;
  const bool has_link = size > 1 && is_among(words[1], " in to version versions available ");
  return has_link || (is_noun && has_colon) ? size : 0;
}

// "fixed: > 1.2" does not call 1.2 fixed.
bool excludes_version(std::string_view word) {
  return word.starts_with('<') || (word.starts_with('>') && !word.starts_with(">="));
}

// Whether the word is a remark of its own, as in "4.1 (LTS)".
bool is_remark(ProseWords words, std::size_t index) {
  return index > 0 && index + 1 < words.size() && gap_before(words, index).ends_with('(') &&
         gap_before(words, index + 1).starts_with(')') && words[index].find('.') == kNowhere;
}

bool joins_fixes(ProseWords words, std::size_t index) {
  return is_remark(words, index) || is_among(words[index], " and or / & later newer higher above ");
}

// Whether a list of fixed versions ends before this word.
bool ends_fix(ProseWords words, std::size_t index, char separator, bool has_version) {
  std::string ends = {'|', separator == ' ' ? '|' : separator};
  if (!has_version || !is_remark(words, index)) ends += '(';
  if (!has_version || !is_remark(words, index - 1)) ends += ')';
  if (!has_version || !is_dotted_version(words[index])) ends += ';';
  return gap_before(words, index).find_first_of(ends) != kNowhere || excludes_version(words[index]);
}

// Whether the previous word denies the label at `index`. The "t" is what remains of "don't". An
// adjective that ends a clause, as in "is compromised. Upgrade to", describes something else.
bool denies_fix(ProseWords words, std::size_t index) {
  const std::string_view word = words[index - 1];
  if (is_among(word, " no not t don’t never yet without partly partially ")) return true;
  return is_among(word, " incomplete malicious compromised ") && !word.ends_with('.') &&
         continues_phrase(words, index);
}

// "5.6.0-5.6.3" is a range, but "5.6.0-1.1" is one version with a revision.
bool is_hyphenated_range(std::string_view word) {
  const std::string_view first = take_until(word, '-');
  return is_dotted_version(first) && is_dotted_version(word) &&
         std::ranges::count(first, '.') == std::ranges::count(word, '.');
}

// Reads the versions that follow a label of `begin` words. Returns the number of words in the whole
// phrase, or 0 if it has no version. Only a phrase that begins with a package can name further
// ones.
std::size_t read_fixed(ProseWords words, std::size_t begin, char separator,
                       std::vector<FixedVersion>& found) {
  const bool is_sure =
      surely_means_fixed(words[0]) && (begin > 1 || gap_before(words, 1).find(": ") != kNowhere);
  const std::string label(is_sure ? "" : words[0]);
  std::string_view package;
  std::size_t size = 0;
  for (std::size_t i = begin; i < words.size(); ++i) {
    if (ends_fix(words, i, separator, size > 0)) break;
    if (size > 0 && joins_fixes(words, i)) {
      size = i + 1;
      continue;
    }
    std::string_view version = without_operator(words[i]);
    if (!is_dotted_version(version)) {
      const bool may_name = i == begin || (i == size && !package.empty());
      if (!may_name || is_range_word(words[i]) || AdvisoryColumns::is_title(words[i])) break;
      package = split_version(version).name;
      version = without_operator(split_version(version).version);
    }
    if (!is_dotted_version(version)) continue;
    found.push_back({std::string(package), std::string(version), label});
    size = i + 1;
  }
  return size;
}

// Words lose a final colon. "fixed:1.2" is two words.
std::vector<std::string_view> words_with_labels(std::string_view line) {
  std::vector<std::string_view> words;
  for (std::string_view word : parts_of(line, " \t,;|\"'`()[]*")) {
    const std::size_t end = word.find_first_of(":=");
    const bool is_label = end != kNowhere && surely_means_fixed(word.substr(0, end));
    if (is_label) words.push_back(take_until(word, word[end]));
    if (word.ends_with(':')) word.remove_suffix(1);
    if (!word.empty()) words.push_back(word);
  }
  return words;
}

}  // namespace

std::vector<FixedVersion> take_fixed_versions(std::string& line, char separator) {
  const std::string original = line;
  const std::vector<std::string_view> words = words_with_labels(original);
  std::vector<FixedVersion> found;
  for (std::size_t i = 0; i < words.size() && found.size() < kMostFixesOfLine; ++i) {
    const ProseWords rest =
        std::span(words).subspan(i, std::min(words.size() - i, kMostWordsOfFix));
    const std::size_t label = size_of_fix_label(rest);
    if (label == 0 || (i > 0 && denies_fix(words, i))) continue;
    const std::size_t size = read_fixed(rest, label, separator, found);
    if (size == 0) continue;
    // Quotes stay, because they may enclose a cell.
    auto begin = line.begin() + (rest[0].data() - original.data());
    const auto end = begin + (rest[size - 1].end() - rest[0].begin());
    while (begin != line.begin() && begin[-1] == '*') --begin;  // Markdown's emphasis
    std::replace_if(
        begin, end, [](char c) { return c != '"'; }, ' ');
    i += size - 1;
  }
  return found;
}

bool states_range(std::string_view text) {
  std::string_view before = "the";
  bool has_version = false;
  for (const std::string_view word : parts_of(text, " \t,;|\"'`()[]:")) {
    const std::string_view rest = without_operator(word);
    const bool is_open = rest.data() != word.data() || word.ends_with('+') ||
                         rest.ends_with(".x") || rest.ends_with(".*");
    const bool is_bound = without_operator(before).empty() || is_range_word(before);
    if (is_dotted_version(rest) && (is_open || is_bound || is_hyphenated_range(rest))) return true;
    if (has_version && is_among(word, " later earlier newer older above below ")) return true;
    if (is_among(before, " all any every ") && is_among(word, " version versions ")) return true;
    has_version |= is_dotted_version(rest);
    before = word;
  }
  return false;
}

bool has_version_beside(std::string_view name, std::string_view text) {
  constexpr std::string_view kGaps = " \t,;|\"'`()[]*:/_";
  const auto at = static_cast<std::size_t>(name.data() - text.data());
  const std::string_view after = text.substr(at + name.size(), kBytesBesideName);
  const bool is_joined = after.starts_with('@') && !has_letter(after.substr(1, 1));
  if (is_joined || begins_with_version(parts_of(after, kGaps))) return true;
  const std::size_t reach = std::min(at, kBytesBesideName);
  const std::vector<std::string_view> before = parts_of(text.substr(at - reach, reach), kGaps);
  if (before.size() < 2 || !is_among(before.back(), " of ")) return false;
  return begins_with_version(std::span(before).last(2)) ||
         (before.size() > 2 && begins_with_version(std::span(before).last(3)));
}

}  // namespace steward::cli
