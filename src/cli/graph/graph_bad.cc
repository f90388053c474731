#include "cli/graph/graph_bad.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "accountability/plain_text.h"
#include "cli/graph/advisory.h"
#include "cli/graph/graph_input.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::uint64_t kMaxListBytes = 16 << 20;
constexpr std::uint64_t kMaxEntryBytes = 4 * kMaxListBytes;  // with the name before each version
constexpr std::string_view kSeparators = "\t,;|";
constexpr std::string_view kDecimalDigits = "0123456789";

// The names of clients and updates may hold anything.
bool is_one_mark(const ItemNames& names, const std::string& line) {
  const auto begins_line = [&line](const char* kind) { return line.starts_with(kind); };
  return !names.are_of_packages() ||
         std::ranges::any_of(std::array{"client:", "corrupt:", "cleared:"}, begins_line);
}

void note_near_matches(const ItemNames& names, const std::string& name, Bad& bad) {
  for (auto& [item, reason] : names.near_matches(name)) {
    bad.near.try_emplace(item, Bad::Near{clean_name(name), std::move(reason)});
  }
}

void mark_entry(const ItemNames& names, const Advisory::Entry& entry, Bad& bad) {
  const auto& [name, was_range] = entry;
  const std::vector<Mark> found = names.marks_if_there(name);
  if (found.empty()) return bad.absent.push_back({clean_name(name), names.versions_of(name)});
  bad.marks.insert(bad.marks.end(), found.begin(), found.end());
  note_near_matches(names, name, bad);
  if (was_range) process::remark("{}: a range counts as all its versions\n", clean_name(name));
}

void mark_mention(const ItemNames& names, const std::string& name, std::size_t line, Bad& bad) {
  for (const ItemIndex item : names.items_called(name)) {
    const Bad::Near near{
        clean_name(name),
        fmt::format("line {} has this name or version where none was expected", line)};
    if (bad.near.try_emplace(item, near).second) bad.marks.push_back(names.doubt_about(item));
  }
}

std::string with_plain_spaces(std::string line) {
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
  if (line.starts_with('#') && !begins_row(line)) return {};
  if (line.starts_with("#\t") && line.find('\t', 2) == std::string_view::npos) return {};
  if (const std::size_t at = line.find(" #"); at != std::string_view::npos) {
    if (!has_more_cells(line, at + 1)) line = trim(line.substr(0, at));
  }
  return line.find('\t') == std::string_view::npos ? line
                                                   : std::string_view(whole.begin(), line.end());
}

// A package's own name may hold anything too, so a whole line also counts if an item has that name.
Result<std::vector<Advisory::Entry>> entries_in(const std::string& line, const ItemNames& names,
                                                Advisory& advisory, bool begins_block) {
  if (is_one_mark(names, line)) return std::vector{Advisory::Entry{line}};
  auto entries = advisory.read(with_plain_spaces(line), begins_block);
  if (!names.has_package_called(line)) return entries;
  if (!entries) return std::vector{Advisory::Entry{line}};
  entries->push_back({line});
  return entries;
}

std::uint64_t bytes_of(const std::vector<Advisory::Entry>& entries,
                       const std::vector<std::string>& mentions) {
  std::uint64_t bytes = 0;
  for (const Advisory::Entry& entry : entries) bytes += entry.name.size();
  for (const std::string& name : mentions) bytes += name.size();
  return bytes;
}

Status mark_list(const ItemNames& names, const std::string& path, Bad& bad) {
  const auto lines = read_list(path);
  if (!lines) return lines.error();
  Advisory advisory;
  std::set<std::string> done;
  std::set<std::string> mentioned;
  std::size_t previous = 0;
  std::uint64_t entry_bytes = 0;
  for (const auto& [number, line] : *lines) {
    const bool begins_block = number > std::exchange(previous, number) + 1;
    const auto entries = entries_in(line, names, advisory, begins_block);
    if (!entries) {
      return bad_input(fmt::format("{}, line {}: {}", path, number, entries.error().message));
    }
    std::vector<std::string> mentions = advisory.mentions(with_plain_spaces(line));
    entry_bytes += bytes_of(*entries, mentions);
    if (entry_bytes > kMaxEntryBytes) {
      return Error{ErrorCode::kTooLarge, path + " lists too many versions: divide the list"};
    }
    for (const Advisory::Entry& entry : *entries) {
      if (!done.insert(entry.name).second) continue;
      if (done.size() == 1) bad.first_listed = clean_name(entry.name);
      mark_entry(names, entry, bad);
    }
    std::erase_if(mentions,
                  [&](const std::string& name) { return !mentioned.insert(name).second; });
    for (const std::string& name : mentions) mark_mention(names, name, number, bad);
  }
  if (done.empty()) return bad_input(path + " lists nothing");
  bad.listed = done.size();
  bad.reading = names.are_of_packages() ? advisory.reading() : "one mark a line";
  // Those first of which other versions are there.
  std::stable_partition(bad.absent.begin(), bad.absent.end(),
                        [](const Bad::Absent& one) { return !one.versions.empty(); });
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

Result<std::vector<ListLine>> read_list(const std::string& path) {
  std::uint64_t room = kMaxListBytes;
  const auto text = read_input(path, room);
  if (!text) return text.error();
  if (trim(*text).starts_with('{') || trim(*text).starts_with('[')) {
    return bad_input(path + " is JSON: a list has one name, purl, or name and version a line");
  }
  std::vector<ListLine> lines;
  std::size_t number = 0;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::string_view line = without_comment(take_until(rest, '\n'));
    ++number;
    if (line.empty() || line.starts_with("sep=")) continue;
    lines.push_back({number, std::string(line)});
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
