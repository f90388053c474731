#include "cli/graph/graph_bad.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "accountability/plain_text.h"
#include "cli/graph/advisory.h"
#include "cli/graph/graph_input.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::uint64_t kMaxListBytes = 16 << 20;

// Names of clients, updates and files may hold anything.
bool is_one_name(const ItemNames& names, const std::string& line) {
  if (!names.are_of_packages()) return true;
  for (const char* kind : {"client:", "corrupt:", "cleared:"}) {
    if (line.starts_with(kind)) return true;
  }
  return line.find_first_of("=@,;") == std::string::npos && !names.marks_if_there(line).empty();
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
  std::uint64_t room = kMaxListBytes;
  const auto text = read_input(path, room);
  if (!text) return text.error();
  if (trim(*text).starts_with('{') || trim(*text).starts_with('[')) {
    return bad_input(path + " is JSON: a list has one name, purl, or name and version a line");
  }
  std::vector<std::string> lines;
  for (const std::string_view line : parts_of(*text, "\n")) {
    if (line[0] != '#' && !line.starts_with("sep="))
      lines.emplace_back(trim(line.substr(0, line.find(" #"))));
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
  Bad out{std::move(*marks), 0, {}};
  if (flags.list.empty()) return out;
  const auto lines = read_list(flags.list);
  if (!lines) return lines.error();
  Advisory advisory;
  std::set<std::string> done;
  for (const std::string& line : *lines) {
    for (const auto& [name, was_range] :
         is_one_name(names, line) ? std::vector{Advisory::Entry{line}} : advisory.read(line)) {
      if (!done.insert(name).second) continue;
      const std::vector<Mark> found = names.marks_if_there(name);
      out.marks.insert(out.marks.end(), found.begin(), found.end());
      if (found.empty()) out.absent.push_back({clean_name(name), names.versions_of(name)});
      if (was_range && !found.empty())
        process::remark("{}: a range counts as all its versions\n", clean_name(name));
    }
  }
  if (done.empty()) return bad_input(flags.list + " lists nothing");
  out.listed = done.size();
  // Those first of which other versions are there.
  std::stable_partition(out.absent.begin(), out.absent.end(),
                        [](const Bad::Absent& one) { return !one.versions.empty(); });
  return out;
}

void print_absent(const Bad& bad, std::size_t most) {
  if (bad.listed == 0) return;
  fmt::print("absent: {} of the {} in the list\n", bad.absent.size(), bad.listed);
  for (std::size_t i = 0; i < std::min(most, bad.absent.size()); ++i) {
    const auto& [name, versions] = bad.absent[i];
    const auto shown = std::span(versions).first(std::min(most, versions.size()));
    fmt::print("  {}{}{}\n", name, versions.empty() ? "" : "   there is: ", fmt::join(shown, ", "));
  }
  if (most < bad.absent.size()) fmt::print("  … and {} more (--all)\n", bad.absent.size() - most);
}

}  // namespace steward::cli
