#include "cli/graph/graph_bad.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "accountability/import/alias.h"
#include "accountability/import/plain_text.h"
#include "accountability/import/version.h"
#include "cli/graph/advisory.h"
#include "cli/graph/graph_input.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

using WordSet = std::set<std::string_view>;

constexpr std::uint64_t kMaxListBytes = 16 << 20;
constexpr std::uint64_t kMaxListWork = 256 << 20;  // about 16 for each name that is examined
constexpr std::size_t kMostUnreadLines = 1000;
constexpr std::size_t kExcerptBytes = 200;
constexpr std::size_t kMostWordsOfPhrase = 4;
constexpr std::string_view kTokenBytes =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/@:+%";
constexpr std::string_view kSeparators = "\t,;|";

void note_near_matches(const ItemNames& names, const std::string& name, Bad& bad,
                       std::string_view ecosystem = {}) {
  for (auto& [item, reason] : names.near_matches(name, ecosystem)) {
    bad.near.try_emplace(item, Bad::Near{clean_name(name), std::move(reason)});
  }
}

// Replaces other kinds of space, and the colour codes of a terminal, by as many spaces.
std::string with_plain_spaces(std::string line) {
  for (std::size_t at = 0; (at = line.find("\x1b[", at)) != kNowhere;) {
    const std::size_t size =
        std::min(line.size() - 1, line.find_first_not_of("0123456789;", at + 2)) + 1 - at;
    line.replace(at, size, size, ' ');
  }
  for (const std::string_view space : {"\u00a0", "<br>", "<br/>", "<br />"}) {
    for (std::size_t at = 0; (at = line.find(space, at)) != std::string::npos;) {
      line.replace(at, space.size(), space.size(), ' ');
    }
  }
  return line;
}

// Whether the # at `at` is part of a row, as in "#656,tint", "Issue #656,tint" or "| # | Package
// |".
bool is_in_row(std::string_view line, std::size_t at) {
  const std::string_view rest = line.substr(at + 1);
  const std::size_t end = rest.find_first_of(kSeparators);
  if (end == kNowhere || (at == 0 && rest.rfind('\t') == 0)) return false;
  if (at == 0) return end == rest.find_first_not_of(kDecimalDigits);
  if (trim(rest.substr(0, end)).empty()) return true;
  const std::string_view gap = rest.substr(end, 2);
  const std::string_view before = trim(line.substr(0, at));
  const bool is_after_number = before.find_last_of(kDecimalDigits) + 1 == before.size();
  const bool is_remark =
      rest.find_first_of(kDecimalDigits) == kNowhere || (is_after_number && rest.starts_with(' '));
  if ((gap == ", " || gap == "; ") && is_remark) return false;
  return !rest.starts_with(' ') || line.find_first_of(kSeparators) < at;
}

// A row keeps its leading tabs, because its first cells may be empty.
std::string_view without_comment(std::string_view whole) {
  std::string_view line = trim(whole);
  if (line.starts_with("sep=") || (line.starts_with('#') && !is_in_row(line, 0))) return {};
  // A spreadsheet puts quotes around a comment that has a comma, and a tool may colour it.
  if (line.starts_with("\"# ")) return {};
  if (line.starts_with('\x1b') && trim(with_plain_spaces(std::string(line))).starts_with("# "))
    return {};
  const std::size_t at = line.find(" #");
  if (at != kNowhere && !is_in_row(line, at + 1)) line = trim(line.substr(0, at));
  return line.find('\t') == kNowhere ? line : std::string_view(whole.begin(), line.end());
}

Result<Bytes> list_text(const std::string& path) {
  std::uint64_t room = kMaxListBytes;
  auto text = read_input(path, room);
  const std::string_view all = text ? trim(*text) : "";
  // Markdown may begin with a bracket too.
  if (all.starts_with('{') ||
      (all.starts_with('[') && trim(all.substr(1)).find_first_of("\"{[") == 0)) {
    return bad_input(path + " is JSON: a list has one name, purl, or name and version a line");
  }
  return text;
}

// Returns a short, printable piece of the line, around the name if that is in its first 64 KiB.
std::string excerpt_of(std::string_view line, std::string_view name = {}) {
  const std::size_t at = line.substr(0, 64 << 10).find(name);
  const std::size_t begin = at == kNowhere ? 0 : at - std::min(at, kExcerptBytes / 2);
  std::string text(line.substr(begin, kExcerptBytes));
  std::ranges::replace(text, '\t', ' ');
  return (begin > 0 ? "…" : "") + clean_name(text) + (begin + text.size() < line.size() ? "…" : "");
}

std::string_view stripped(std::string_view word, std::string_view bytes = "._-/:+") {
  word.remove_prefix(std::min(word.size(), word.find_first_not_of(bytes)));
  return word.substr(0, word.find_last_not_of(bytes) + 1);
}

// Takes the next run of these bytes from the text, and returns it without punctuation at its ends.
std::string_view take_run(std::string_view& text, std::string_view bytes = "0123456789.") {
  text.remove_prefix(std::min(text.size(), text.find_first_of(bytes)));
  const std::string_view run = text.substr(0, text.find_first_not_of(bytes));
  text.remove_prefix(run.size());
  return stripped(run);
}

WordSet numbers_in(std::string_view text) {
  WordSet numbers;
  while (text.find_first_of(kDecimalDigits) != kNowhere) numbers.insert(take_run(text));
  return numbers;
}

bool is_keyword(std::string_view word) { return is_neutral(word) || is_range_word(word); }

bool may_be_version(std::string_view word) {
  return !has_letter(word.substr(0, 2)) && stripped(word).find_first_of(".<") != kNowhere;
}

// Bullets, row numbers, neutral words and details count as used. Among several entries only
// NAME@VERSION does, because any other version may belong to any of them.
WordSet unused_words(std::string_view line, const AdvisoryLine& read) {
  const bool is_sole = std::ranges::count(read.entries, false, &AdvisoryEntry::is_guess) == 1;
  std::set<AliasView> used = {AliasView()};
  for (const auto word : words_in(read.details)) used.insert({is_range_word(word) ? "" : word, ""});
  for (const AdvisoryEntry& entry : read.entries) {
    if (is_sole && !entry.is_guess) used.insert({entry.package, ""});
    for (const std::string& version : entry.versions)
      used.insert({{entry.package, version}, {version, ""}});
  }
  WordSet unused;
  bool is_bullet = true;
  for (const std::string_view word : words_in(line)) {
    is_bullet &= word == "[x]" || !(has_letter(word) || may_be_version(word));
    const bool counts = is_sole || word.find('@', 1) != kNowhere || word.find("==") != kNowhere;
    const bool is_used = used.contains(split_version(word)) || used.contains({word, ""}) ||
                         used.contains({stripped(word, "@=[].:-"), ""});
    if (!is_bullet && !is_neutral(word) && !(counts && is_used)) unused.insert(word);
  }
  return unused;
}

// Whether the line turns to another package. Prose and lines such as "Severity: high" do not.
bool begins_entry(std::string_view line, const AdvisoryLine& read) {
  const auto named = std::ranges::find_if(read.entries, has_letter, &AdvisoryEntry::package);
  const std::vector<std::string_view> words = words_in(line);
  const auto first = std::ranges::find_if(words, has_letter);
  if (named == read.entries.end() || first == words.end()) return false;
  const std::string label = lower(stripped(*first));
  if (read.is_row || label == "package" || label == "name") return true;
  if (first->ends_with(':') || named->is_guess || AdvisoryColumns::is_title(label)) return false;
  return named + 1 == read.entries.end() || !named->is_bare();
}

// Turns the lines of one list into marks.
struct ListMarker {
  // An entry that has selected all versions, and the range of `bad.marks` that it has added.
  struct OpenEntry {
    std::string name;
    std::string ecosystem;
    std::size_t begin;
    std::size_t end;
  };

  const ItemNames& names;
  Bad& bad;
  std::uint64_t work = 0;
  std::set<std::pair<std::string, std::string>> done = {};
  std::optional<AdvisoryColumns> table = {};
  std::vector<AdvisoryEntry> previous = {};  // the entries that the next line may continue
  std::size_t number = 0;                    // of the current line
  std::string line = {};                     // with its comment
  WordSet numbers = {};                      // in it
  WordSet listed = {};                       // the names that its entries stand for
  std::string_view comment = {};             // the end of `line`
  WordSet free_numbers = {};                 // those that may belong to a name in the comment
  bool is_heading = false;                   // The line is a comment of a few words.
  bool is_qualified = false;                 // as in the columns by which the line was read
  bool has_fixed = false;                    // Some line has named a fixed version.
  std::size_t last_quoted = 0;               // the number of a line
  // A header in a comment may be prose, so it applies only to the lines that fit it.
  std::optional<AdvisoryColumns> commented_table = {};
  bool comment_has_range = false;
  // The packages that comments have named since the last entry, and whether a heading did.
  std::map<std::string, bool> topics = {};
  std::vector<OpenEntry> open_entries = {};  // A later line may name their fixed versions.
  std::string last_label = {};               // such as "fixed:", if only versions have followed it

  bool may_look_up(std::string_view name) {
    const std::uint64_t alike = names.packages().count_alike(split_version(name).name);
    work += alike == 0 ? 0 : 128 + 16 * alike;
    return work <= kMaxListWork;
  }

  // Returns whether it added marks.
  bool mark(const std::string& name, const std::string& ecosystem, bool is_guess) {
    work += name.size();
    if (done.contains({name, ecosystem}) || !may_look_up(name)) return false;
    const std::vector<Mark> found = names.marks_if_there(name, ecosystem);
    if (found.empty() && is_guess) return false;
    if (bad.listed++ == 0) bad.first_listed = clean_name(name);
    done.emplace(name, ecosystem);
    if (found.empty()) bad.absent.push_back({clean_name(name), names.versions_of(name, ecosystem)});
    if (!found.empty()) note_near_matches(names, name, bad, ecosystem);
    bad.marks.insert(bad.marks.end(), found.begin(), found.end());
    return !found.empty();
  }

  void mark_entry(const AdvisoryEntry& entry) {
    const std::string name = entry.package.substr(0, 2 * kMaxNameBytes);
    if (entry.has_range() || entry.is_bare()) {
      const std::size_t begin = bad.marks.size();
      if (!mark(name, entry.ecosystem, entry.is_guess)) return;
      open_entries.push_back({name, entry.ecosystem, begin, bad.marks.size()});
      if (entry.is_bare()) return;
      return process::remark("{}: a range counts as all its versions\n", clean_name(name));
    }
    const std::string prefix = name + (parse_purl(name) ? "@" : "=");
    for (const std::string& one : entry.versions)
      mark(prefix + one, entry.ecosystem, entry.is_guess);
    for (const std::size_t i : entry.pairs) {
      if (!may_look_up(name)) return;
      const auto inner =
          names.packages().versions_between(name, entry.versions[i], entry.versions[i + 1]);
      for (const std::string& one : inner) mark(prefix + one, entry.ecosystem, true);
    }
  }

  // An entry for all versions only doubts the one that is called fixed. The marks of other entries
  // stay, and a later entry can select that version again.
  void spare(const OpenEntry& entry, const FixedVersion& fixed) {
    work += 16;
    if ((!fixed.package.empty() && fixed.package != entry.name) || !may_look_up(entry.name)) return;
    const std::string name = entry.name + (parse_purl(entry.name) ? "@" : "=") + fixed.version;
    const auto marks = std::span(bad.marks).subspan(entry.begin, entry.end - entry.begin);
    for (const ItemIndex item : names.packages().find(name, entry.ecosystem)) {
      work += marks.size();
      if (work > kMaxListWork) return;
      std::ranges::replace(marks, honest_bad(names.catalogue().items[item].own),
                           names.doubt_about(item));
      const auto reason = fmt::format("line {} calls this version fixed: ", number);
      bad.near[item] = {clean_name(entry.name), reason + excerpt_of(line, fixed.version)};
      done.erase({entry.name, entry.ecosystem});
    }
  }

  void note_fixed(const FixedVersion& fixed) {
    has_fixed = true;
    if (work > kMaxListWork) return;
    for (const OpenEntry& entry : open_entries) spare(entry, fixed);
  }

  // Doubts all items of a package, or only those whose version is among `only`. An item with a
  // similar name always needs its version on the line.
  void doubt(std::string_view name, const WordSet* only, std::string_view ecosystem = {}) {
    if (name.empty() || name.size() > kMaxNameBytes || (only != nullptr && only->empty())) return;
    if (names.packages().count_alike(name) == 0 || !may_look_up(name)) return;
    const auto add = [&](ItemIndex item, const WordSet* among) {
      std::string_view version = names.catalogue().version(item);
      version.remove_prefix(version.find(':') + 1);  // its epoch, if any
      if (bad.near.contains(item) || (among != nullptr && !among->contains(take_run(version))))
        return;
      const auto reason = fmt::format("line {} says more than was understood: ", number);
      bad.near[item] = {clean_name(name), reason + excerpt_of(line, name)};
      bad.marks.push_back(names.doubt_about(item));
    };
    for (const ItemIndex item : names.packages().versions_of(name, ecosystem)) add(item, only);
    for (const auto& near : names.packages().find_near(name, ecosystem))
      add(near.item, only != nullptr ? only : &numbers);
  }

  // Many English words are also packages, so a comment raises a doubt only with a version.
  void read_comment_about(std::string_view name) {
    if (name.size() > kMaxNameBytes || names.packages().count_alike(name) == 0 ||
        !may_look_up(name))
      return;
    if (comment_has_range || has_version_beside(name, comment)) return doubt(name, nullptr);
    doubt(name, &free_numbers);
    if (names.packages().versions_of(name, {}).empty()) return;
    topics[std::string(name)] |= is_heading;
    if (std::exchange(last_quoted, number) != number && bad.comment_count++ < kMostUnreadLines)
      bad.comments.push_back({number, excerpt_of(line, name)});
  }

  // `name` is a view into `line`.
  void doubt_mention(std::string_view name, bool needs_version) {
    if (name.empty() || listed.contains(name)) return;
    if (name.data() < comment.data()) return doubt(name, needs_version ? &numbers : nullptr);
    needs_version ? doubt(name, &free_numbers) : read_comment_about(name);
  }

  // A name may be a piece of an address, a path or a file name, but keeps its npm scope.
  void doubt_token(std::string_view token, bool is_header) {
    const std::string_view name = stripped(split_version(token).name);
    const bool is_grammar = is_keyword(token) && !listed.empty() && !numbers.empty();
    doubt_mention(name, is_grammar || (is_header && AdvisoryColumns::is_title(name)));
    if (parse_purl(name) || parse_cpe(name)) return;
    const std::vector<std::string_view> parts = parts_of(token, "/:");
    for (std::size_t i = 0; i < parts.size(); ++i) {
      std::string_view piece = stripped(parts[i], "@");
      if (parts[i][0] == '@' && i + 1 < parts.size())
        piece = {parts[i].begin(), parts[i + 1].end()};
      if (piece.starts_with('@')) ++i;
      piece = stripped(piece.substr(0, piece.find('@', 1)));
      if (piece != name) doubt_mention(piece, listed.contains(name));
      const std::size_t dot = piece.find('.', piece.find_first_of(kDecimalDigits));
      if (dot == kNowhere) continue;
      doubt_mention(piece.substr(0, piece.find_last_of("-_.", dot - 1)), true);  // log-2.0.jar
      doubt_mention(piece.substr(dot + 1), true);                                // 1.log
    }
  }

  // A name may also have spaces, or other bytes that a token lacks.
  void doubt_phrases() {
    const std::vector<std::string_view> words = parts_of(line, " \t,;|\"'`()[]*#");
    for (std::size_t i = 0; i < words.size(); ++i) {
      for (std::size_t j = i; j < std::min(words.size(), i + kMostWordsOfPhrase); ++j) {
        const auto name = stripped(split_version({words[i].begin(), words[j].end()}).name, ".:");
        if (name == stripped(name) && name.find_first_not_of(kTokenBytes) == kNowhere) continue;
        if (may_look_up(name) && names.packages().has_name(name)) doubt_mention(name, false);
      }
    }
  }

  // The versions of a package may stand below a comment or a Markdown heading that names it.
  void doubt_topics(bool has_loose_version) {
    const bool is_comment = comment.size() == line.size();
    const bool gives_versions = has_loose_version && !is_comment;
    const bool gives_range = gives_versions && !topics.empty() && states_range(line);
    work += 16 * topics.size();
    for (const auto& [name, is_from_heading] : topics) {
      if (is_from_heading || gives_versions)
        doubt(name, gives_range || (is_from_heading && gives_versions) ? nullptr : &numbers);
    }
  }

  // Whether the line writes the name in a form that no English word has.
  bool is_identifier(const std::string& name) const {
    return name.find('/') != kNowhere || line.find(name + "@") != kNowhere ||
           line.find(name + "==") != kNowhere;
  }

  // "and later", "Affected 5.7" and a version that no entry used may widen the previous entries.
  // "Also 5.6.1" may be the next package, so it counts only for that version.
  void doubt_previous(const AdvisoryLine& read, const WordSet& unused) {
    const auto named = std::ranges::find_if(read.entries, has_letter, &AdvisoryEntry::package);
    const std::string first = named == read.entries.end() ? "" : named->package;
    const bool has_identifier = is_identifier(first);
    const bool is_label =
        is_keyword(first) || (!numbers.empty() && AdvisoryColumns::is_title(first));
    const bool widens =
        std::ranges::any_of(unused, may_be_version) || (is_label && !has_identifier);
    const bool is_entry = unused.empty() && (has_identifier || names.packages().has_name(first));
    const bool is_plain_row = read.is_row && read.is_understood && read.entries.size() == 1;
    const bool has_own_version = !first.empty() && !is_label && !named->is_bare();
    if (is_plain_row || (has_own_version && !named->has_colon)) topics.clear();
    doubt_topics(widens);
    if (is_plain_row || (!widens && (is_entry || numbers.empty()))) return;
    work += 16 * previous.size();
    for (const auto& one : previous) doubt(one.package, widens ? nullptr : &numbers, one.ecosystem);
    if (widens) previous.clear();
  }

  // In "x@1.0.0 # removed once", the version belongs to x and not to the package "once".
  void find_free_numbers(const AdvisoryLine& read) {
    free_numbers = numbers;
    if (comment.empty() || !read.is_understood) return;
    for (const AdvisoryEntry& entry : read.entries) {
      for (std::string_view version : entry.versions) free_numbers.erase(take_run(version));
    }
    free_numbers.merge(numbers_in(comment));
  }

  // The one rule behind the parser: if a line names a package of the graph outside a comment, and
  // holds anything that the package's entry did not use, then the package is possibly affected.
  void doubt_line(const AdvisoryLine& read) {
    numbers = numbers_in(line);
    listed.clear();
    const WordSet unused = unused_words(line, read);
    const WordSet in_details = numbers_in(read.details);
    const bool is_used = unused.empty() && !is_qualified;
    find_free_numbers(read);
    const std::string text = lower(line);
    const bool is_mixed = text.find("npm") != kNowhere && text.find("pypi") != kNowhere;
    doubt_previous(read, unused);
    std::vector<AdvisoryEntry> exact;
    for (const AdvisoryEntry& entry : read.entries) {
      if (entry.is_guess) continue;
      listed.insert(entry.package);
      const bool is_distinct = !entry.ecosystem.empty() || entry.package.starts_with('@');
      if (is_used || (read.is_row && is_distinct)) listed.insert(bare_name(entry.package));
      doubt(entry.package, is_used ? &in_details : nullptr, is_mixed ? "" : entry.ecosystem);
      if (!entry.versions.empty()) exact.push_back(entry);
    }
    if (!exact.empty()) previous = std::move(exact);
    for (std::string_view rest = line; !rest.empty();)
      doubt_token(take_run(rest, kTokenBytes), read.is_header);
    doubt_phrases();
  }

  AdvisoryLine read_line(const std::string& text, bool begins_block) {
    if (text.empty()) {
      auto header = AdvisoryColumns::of_comment(line);
      if (!header) return {};
      commented_table = std::move(header);
      return {.is_header = true};
    }
    const bool is_commented = commented_table && fits_columns(text, *commented_table);
    std::optional<AdvisoryColumns>& columns = is_commented ? commented_table : table;
    AdvisoryLine read = read_advisory_line(text, begins_block, columns);
    is_qualified = columns && columns->is_qualified;
    if (read.is_header || (is_commented && bad.reading.empty())) bad.reading = columns->describe();
    if (read.is_header) commented_table.reset();
    return read;
  }

  void mark_entries(const AdvisoryLine& read, std::string remark) {
    if (begins_entry(line, read)) open_entries.clear();
    for (const AdvisoryEntry& entry : read.entries) mark_entry(entry);
    for (const FixedVersion& fixed : read.fixed) {
      if (!fixed.label.empty()) mark(fixed.label + "=" + fixed.version, "", true);
      note_fixed(fixed);
    }
    const bool has_words = std::ranges::any_of(words_in(line), [](std::string_view word) {
      return has_letter(word) && !is_plain_version(word.substr(0, word.find('.')));
    });
    if (has_words) last_label = line.ends_with(':') ? excerpt_of(line) : "";
    if (!has_words && !line.empty()) remark = last_label + " " + line;
    for (const FixedVersion& fixed : take_fixed_versions(remark, ' ')) note_fixed(fixed);
  }

  // The names of clients and updates may hold anything, and so may a package's own name.
  void mark_line(std::string_view whole, const std::string& text, bool begins_block) {
    ++number;
    line = with_plain_spaces(std::string(whole));
    const bool is_plain = !names.are_of_packages() || text.starts_with("client:");
    const std::size_t comment_bytes = whole.size() - trim(text).size();
    AdvisoryLine read;
    if (is_plain || text.starts_with("corrupt:") || text.starts_with("cleared:")) {
      if (!text.empty()) mark(text, "", false);
      if (!names.are_of_packages()) return;
      const std::size_t skipped = is_plain ? text.size() : text.find(':') + 1;
      line.erase(0, skipped);
      open_entries.clear();
      read.entries.emplace_back(text.substr(skipped));
    } else {
      read = read_line(with_plain_spaces(text), begins_block);
      if (!text.empty() && names.packages().has_name(text)) {
        read.entries.emplace_back("name").package = text;
        read.is_understood = true;
      }
      mark_entries(read, line.substr(line.size() - comment_bytes));
    }
    comment = std::string_view(line).substr(line.size() - comment_bytes);
    comment_has_range = states_range(comment);
    is_heading = text.empty() && parts_of(comment, " \t#").size() <= kMostWordsOfPhrase;
    if (!read.is_understood && bad.unread_count++ < kMostUnreadLines)
      bad.unread.push_back({number, excerpt_of(whole)});
    doubt_line(read);
  }
};

Status mark_list(const ItemNames& names, const std::string& path, Bad& bad) {
  const auto list = list_text(path);
  if (!list) return list.error();
  ListMarker marker{names, bad};
  bool begins_block = false;
  for (std::string_view rest = *list; !rest.empty() && marker.work <= kMaxListWork;) {
    const std::string_view whole = take_until(rest, '\n');
    const std::string text(without_comment(whole));
    marker.mark_line(trim(whole), text, std::exchange(begins_block, text.empty()));
  }
  if (marker.work > kMaxListWork)
    return Error{ErrorCode::kTooLarge, path + " lists too many versions: divide the list"};
  const bool may_be_prose = marker.table && marker.table->is_weak;
  const std::size_t findings = bad.listed + bad.unread_count + bad.comment_count + bad.near.size();
  if (findings == 0 && !may_be_prose && !marker.has_fixed)
    return bad_input(path + " lists nothing");
  if (bad.reading.empty()) bad.reading = "names, each with the versions that follow it";
  if (!names.are_of_packages()) bad.reading = "one mark a line";
  // Those first of which other versions are there.
  std::ranges::stable_partition(bad.absent, [](const auto& one) { return !one.versions.empty(); });
  return {};
}

}  // namespace

void add_bad_options(process::Verb verb, BadFlags& flags) {
  verb.add_option("X", flags.names, kMarkHelp);
  verb.add_option("--list", flags.list,
                  "File with one mark per line, or a table of names and versions. Use -\n"
                  "for standard input. Entries that are not in the graph are reported")
      .not_empty();
}

Result<std::vector<std::string>> read_list(const std::string& path) {
  const auto list = list_text(path);
  // The analyzer loses track of the variant's alternative, which error() checks.
  if (!list) return list.error();  // NOLINT(clang-analyzer-core.uninitialized.Assign)
  std::vector<std::string> lines;
  for (std::string_view rest = *list; !rest.empty();) {
    const std::string_view line = without_comment(take_until(rest, '\n'));
    if (!line.empty()) lines.emplace_back(line);
  }
  if (lines.empty()) return bad_input(path + " lists nothing");
  return lines;
}

Result<Bad> find_bad(const ItemNames& names, const BadFlags& flags) {
  if (flags.names.empty() && flags.list.empty()) {
    return bad_input("say what is bad: by its name, or with --list FILE");
  }
  auto marks = names.find_marks(flags.names);
  if (!marks) return marks.error();
  Bad bad;
  bad.marks = std::move(*marks);
  for (const std::string& name : flags.names) note_near_matches(names, name, bad);
  if (flags.list.empty()) return bad;
  if (Status status = mark_list(names, flags.list, bad); !status) return status.error();
  return bad;
}

}  // namespace steward::cli
