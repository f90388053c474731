#include "cli/graph/graph_bad.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "accountability/alias.h"
#include "accountability/plain_text.h"
#include "cli/graph/advisory.h"
#include "cli/graph/graph_input.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::uint64_t kMaxListBytes = 16 << 20;
constexpr std::size_t kMostUnreadLines = 1000;
constexpr std::size_t kExcerptBytes = 200;
constexpr std::string_view kSeparators = "\t,;|";
constexpr std::string_view kDecimalDigits = "0123456789";

void note_near_matches(const ItemNames& names, const std::string& name, Bad& bad) {
  for (auto& [item, reason] : names.near_matches(name)) {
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

// As in "#,Package" or "#656,tint".
bool begins_row(std::string_view line) {
  const std::size_t end = line.find_first_not_of(kDecimalDigits, 1);
  return end != std::string_view::npos && end == line.find_first_of(kSeparators);
}

// Whether a row goes on after the # at `at`, as in "| # | Package |" or "Issue #656,tint,5.6.1".
bool has_more_cells(std::string_view line, std::size_t at) {
  const std::string_view rest = line.substr(at + 1);
  const std::size_t separator = rest.find_first_of(kSeparators);
  if (separator == std::string_view::npos) return false;
  if (trim(rest.substr(0, separator)).empty()) return true;
  const std::string_view gap = rest.substr(separator, 2);
  const bool is_prose =
      (gap == ", " || gap == "; ") && rest.find_first_of(kDecimalDigits) == std::string_view::npos;
  return !is_prose && (!rest.starts_with(' ') || line.find_first_of(kSeparators) < at);
}

// In a table, # may also be a title or stand before a number, and the first cells may be empty.
std::string_view without_comment(std::string_view whole) {
  std::string_view line = trim(whole);
  if (line.starts_with("sep=") || (line.starts_with('#') && !begins_row(line))) return {};
  if (line.starts_with("#\t") && line.find('\t', 2) == std::string_view::npos) return {};
  if (const std::size_t at = line.find(" #"); at != std::string_view::npos) {
    if (!has_more_cells(line, at + 1)) line = trim(line.substr(0, at));
  }
  return line.find('\t') == std::string_view::npos ? line
                                                   : std::string_view(whole.begin(), line.end());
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

// Returns a short, printable piece of the line around the offset.
std::string excerpt_of(std::string_view line, std::size_t offset) {
  const std::size_t begin = offset - std::min(offset, kExcerptBytes / 2);
  std::string text(line.substr(begin, kExcerptBytes));
  std::ranges::replace(text, '\t', ' ');
  return (begin > 0 ? "…" : "") + clean_name(text) + (begin + text.size() < line.size() ? "…" : "");
}

// Turns the lines of one list into marks.
struct ListMarker {
  const ItemNames& names;
  Bad& bad;
  std::uint64_t work = 0;
  std::set<std::string> done = {};
  Advisory advisory = {};

  bool may_look_up(std::string_view name) {
    work += name.size() + work_of_lookup(names.packages().count_alike(split_version(name).name));
    return work <= kMaxListWork;
  }

  // Returns whether it added marks.
  bool mark(const std::string& name, bool is_guess) {
    if (!may_look_up(name) || done.contains(name)) return false;
    const std::vector<Mark> found = names.marks_if_there(name);
    if (found.empty() && is_guess) return false;
    if (bad.listed++ == 0) bad.first_listed = clean_name(name);
    done.insert(name);
    if (found.empty()) bad.absent.push_back({clean_name(name), names.versions_of(name)});
    if (!found.empty()) note_near_matches(names, name, bad);
    bad.marks.insert(bad.marks.end(), found.begin(), found.end());
    return !found.empty();
  }

  void mark_entry(const AdvisoryEntry& entry) {
    const std::string name = entry.package.substr(0, 2 * kMaxNameBytes);
    if (entry.has_range() || entry.is_bare()) {
      if (!mark(name, entry.is_guess) || entry.is_bare()) return;
      return process::remark("{}: a range counts as all its versions\n", clean_name(name));
    }
    const std::string prefix = name + (parse_purl(name) ? "@" : "=");
    for (const std::string& version : entry.versions) mark(prefix + version, entry.is_guess);
    for (const std::size_t i : entry.pairs) {
      if (!may_look_up(name)) return;
      const auto inner =
          names.packages().versions_between(name, entry.versions[i], entry.versions[i + 1]);
      for (const std::string& version : inner) mark(prefix + version, true);
    }
  }

  // The names of clients and updates may hold anything, and so may a package's own name.
  void mark_line(std::size_t number, std::string whole, const std::string& text,
                 bool begins_block) {
    const bool is_plain = !names.are_of_packages() || text.starts_with("client:");
    AdvisoryLine read;
    if (is_plain || text.starts_with("corrupt:") || text.starts_with("cleared:")) {
      if (!text.empty()) mark(text, false);
      if (!names.are_of_packages()) return;
      const std::size_t skipped = is_plain ? text.size() : text.find(':') + 1;
      whole.erase(0, skipped);
      read.entries.emplace_back(text.substr(skipped));
    } else {
      read = advisory.read(with_plain_spaces(text), begins_block);
      if (!text.empty() && names.packages().has_name(text)) {
        read.entries.emplace_back("name").package = text;
        read.is_understood = true;
      }
      for (const AdvisoryEntry& entry : read.entries) mark_entry(entry);
    }
    if (!read.is_understood && bad.unread_count++ < kMostUnreadLines)
      bad.unread.push_back({number, excerpt_of(whole, 0)});
    for (const auto& [item, mention] : find_mentions(with_plain_spaces(whole), read, names, work)) {
      const Bad::Near near{mention.name, fmt::format("line {} says more than was understood: {}",
                                                     number, excerpt_of(whole, mention.offset))};
      if (bad.near.try_emplace(item, near).second) bad.marks.push_back(names.doubt_about(item));
    }
  }
};

Status mark_list(const ItemNames& names, const std::string& path, Bad& bad) {
  const auto list = list_text(path);
  if (!list) return list.error();
  ListMarker marker{names, bad};
  std::size_t number = 0;
  bool begins_block = false;
  for (std::string_view rest = *list; !rest.empty() && marker.work <= kMaxListWork;) {
    const std::string_view whole = take_until(rest, '\n');
    const std::string text(without_comment(whole));
    marker.mark_line(++number, std::string(trim(whole)), text,
                     std::exchange(begins_block, text.empty()));
  }
  if (marker.work > kMaxListWork)
    return Error{ErrorCode::kTooLarge, path + " lists too many versions: divide the list"};
  if (bad.listed + bad.unread_count + bad.near.size() == 0)
    return bad_input(path + " lists nothing");
  const auto& columns = marker.advisory.columns;
  bad.reading = columns ? columns->describe() : "names, each with the versions that follow it";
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
  if (!list) return list.error();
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
