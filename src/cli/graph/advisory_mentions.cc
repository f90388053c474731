// The one check behind the parser of lists: find_mentions().

#include <algorithm>
#include <set>

#include "accountability/alias.h"
#include "accountability/plain_text.h"
#include "cli/graph/advisory.h"

namespace steward::cli {

using namespace accountability;

namespace {

using WordSet = std::set<std::string_view>;

constexpr std::size_t kMostWordsOfPhrase = 4;
constexpr std::string_view kNumberBytes = "0123456789.";
constexpr std::string_view kTokenBytes =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/@:+%";

std::string_view stripped(std::string_view word, std::string_view bytes = "._-/:+") {
  word.remove_prefix(std::min(word.size(), word.find_first_not_of(bytes)));
  return word.substr(0, word.find_last_not_of(bytes) + 1);
}

// Takes the next run of these bytes from the text, and returns it without punctuation at its ends.
std::string_view take_run(std::string_view& text, std::string_view bytes) {
  text.remove_prefix(std::min(text.size(), text.find_first_of(bytes)));
  const std::string_view run = text.substr(0, text.find_first_not_of(bytes));
  text.remove_prefix(run.size());
  return stripped(run);
}

void add_word(std::string_view word, WordSet& to) {
  const auto [name, version] = split_version(word);
  to.insert({"", stripped(name, "@=[].:-"), stripped(version, "@=[].:-")});
}

std::map<std::string_view, WordSet> words_by_package(const AdvisoryLine& read) {
  std::map<std::string_view, WordSet> used;
  for (const AdvisoryEntry& entry : read.entries) {
    if (entry.is_guess || read.is_qualified) continue;
    WordSet& words = used[entry.package];
    add_word(entry.package, words);
    for (const std::string_view part : parts_of(entry.package, "/ ")) add_word(part, words);
    for (const std::string& version : entry.versions) add_word(version, words);
  }
  return used;
}

// Returns the packages whose entries used the whole line, apart from a bullet or a row number,
// neutral words, and other entries of the form NAME@VERSION.
WordSet settled_packages(std::string_view line, const AdvisoryLine& read) {
  std::map<std::string_view, WordSet> used = words_by_package(read);
  WordSet rest;
  for (const std::string_view word : Advisory::words_in(line)) {
    const auto [name, version] = split_version(word);
    const bool is_bullet = rest.empty() && (word == "[x]" || !Advisory::has_letter(word)) &&
                           stripped(word).find_first_of(".<") == kNowhere;
    const bool is_entry = (word.find('@', 1) != kNowhere || word.find("==") != kNowhere) &&
                          used.contains(name) && used[name].contains(version);
    if (!is_bullet && !Advisory::is_neutral(word)) add_word(is_entry ? "" : word, rest);
  }
  WordSet settled;
  for (const auto& [package, words] : used) {
    if (std::ranges::includes(words, rest)) settled.insert({package, bare_name(package)});
  }
  return settled;
}

struct MentionSearch {
  const AdvisoryLine& read;
  const ItemNames& names;
  std::uint64_t& work;
  WordSet settled;
  WordSet listed = {};
  WordSet numbers = {};
  std::size_t offset = 0;
  std::map<ItemIndex, Mention> found = {};

  void look_up(std::string_view name, bool needs_version) {
    if (name.empty() || name.size() > kMaxNameBytes || settled.contains(name)) return;
    const std::size_t alike = names.packages().count_alike(name);
    if (alike == 0) return;
    work += work_of_lookup(alike);
    if (work > kMaxListWork) return;
    std::vector<ItemIndex> items = names.packages().versions_of(name);
    const std::size_t sure = needs_version ? 0 : items.size();
    for (const auto& near : names.packages().find_near(name)) items.push_back(near.item);
    for (std::size_t i = 0; i < items.size(); ++i) {
      std::string_view version = names.catalogue().version(items[i]);
      version.remove_prefix(version.find(':') + 1);  // its epoch, if any
      if (i >= sure && !numbers.contains(take_run(version, kNumberBytes))) continue;
      found.try_emplace(items[i], Mention{clean_name(name), offset});
    }
  }

  void look_up_token(std::string_view token) {
    const std::string_view name = stripped(split_version(token).name);
    const bool is_keyword = !listed.empty() && !numbers.empty() &&
                            (Advisory::is_neutral(name) || Advisory::is_range_word(name));
    const bool is_title = read.is_header && AdvisoryColumns::is_title(name);
    look_up(name, is_keyword || is_title);
    if (is_keyword || parse_purl(name) || parse_cpe(name)) return;
    // The pieces of an address, a path or a file name. An npm scope stays with its package.
    const std::vector<std::string_view> parts = parts_of(token, "/:");
    for (std::size_t i = 0; i < parts.size(); ++i) {
      std::string_view piece = stripped(parts[i], "@");
      if (parts[i][0] == '@' && i + 1 < parts.size())
        piece = {parts[i].begin(), parts[i + 1].end()};
      if (piece.starts_with('@')) ++i;
      piece = stripped(piece.substr(0, piece.find('@', 1)));
      if (piece != name) look_up(piece, listed.contains(name));
      const std::size_t dot = piece.find('.', piece.find_first_of("0123456789"));
      if (dot == kNowhere) continue;
      look_up(piece.substr(0, piece.find_last_of("-_.", dot - 1)), true);  // log-2.0.jar
      look_up(piece.substr(dot + 1), true);                                // 1.log
    }
  }
};

// A name may also have spaces, or other bytes that a token lacks.
void look_up_phrases(std::string_view line, MentionSearch& search) {
  const std::vector<std::string_view> words = parts_of(line, " \t,;|\"'`()[]*#");
  for (std::size_t i = 0; i < words.size(); ++i) {
    for (std::size_t j = i; j < std::min(words.size(), i + kMostWordsOfPhrase); ++j) {
      const auto name = stripped(split_version({words[i].begin(), words[j].end()}).name, ".:");
      const bool is_token =
          name == stripped(name) && name.find_first_not_of(kTokenBytes) == kNowhere;
      if (is_token) continue;
      search.work += search.names.packages().count_alike(name);
      if (search.work > kMaxListWork) continue;
      if (search.names.packages().has_name(name)) search.look_up(name, false);
    }
  }
}

}  // namespace

std::map<ItemIndex, Mention> find_mentions(std::string_view line, const AdvisoryLine& read,
                                           const ItemNames& names, std::uint64_t& work) {
  MentionSearch search{read, names, work, settled_packages(line, read)};
  for (std::string_view rest = line; !rest.empty();) {
    if (const auto number = take_run(rest, kNumberBytes); !number.empty())
      search.numbers.insert(number);
  }
  for (const AdvisoryEntry& entry : read.entries) {
    if (!entry.is_guess) search.listed.insert(entry.package);
  }
  for (std::string_view rest = line; !rest.empty();) {
    const std::string_view token = take_run(rest, kTokenBytes);
    search.offset = line.size() - rest.size();
    search.look_up_token(token);
  }
  search.offset = 0;
  look_up_phrases(line, search);
  for (const std::string_view package : search.listed) search.look_up(package, false);
  search.look_up(read.continues, true);
  return std::move(search.found);
}

}  // namespace steward::cli
