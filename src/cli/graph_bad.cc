#include "cli/graph_bad.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "accountability/plain_text.h"
#include "cli/graph_input.h"
#include "cli/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::uint64_t kMaxListBytes = 16 << 20;
constexpr const char* kRangeSigns = "<>~^!*";

// A list is a name a line, or a table of names and versions.
class BadList {
 public:
  // What the line says is bad; nothing if it names the columns.
  std::vector<std::string> read(const std::string& line) {
    std::vector<std::string> fields = fields_in(line);
    std::vector<std::string> out;
    std::ranges::copy_if(fields, std::back_inserter(out), [](const std::string& field) {
      return lower(field).starts_with("pkg:") || field.starts_with("cpe:");
    });
    if (!out.empty() || take_header(fields) || name_ >= fields.size()) return out;
    std::string name = fields[name_];
    bool is_range = false;
    if (const std::size_t sign = name.find_first_of("<>!*^");
        sign != std::string::npos && sign > 0) {
      name.erase(name.find_last_not_of("@= ", sign - 1) + 1);
      is_range = true;
    }
    for (std::size_t i = 0; i < fields.size(); ++i) {
      if (version_ ? i != *version_ && i < columns_ : i <= name_) continue;
      for (const std::string_view version : parts_of(fields[i], " ,;|=")) {
        is_range |= std::string_view(kRangeSigns).find(version[0]) != std::string_view::npos ||
                    version.ends_with(".x") || version.ends_with('*') || version == "-" ||
                    version == "to";
        if (is_version(version)) out.push_back(fmt::format("{}={}", name, version));
      }
    }
    if (is_range) remark("{}: a range counts as all its versions\n", clean_name(line));
    if (name.empty()) return {};
    return is_range || out.empty() ? std::vector{name} : out;
  }

 private:
  static bool is_version(std::string_view text) {
    if (text.starts_with('v')) text.remove_prefix(1);
    return !text.empty() && text[0] >= '0' && text[0] <= '9';
  }

  std::vector<std::string> fields_in(const std::string& line) {
    if (columns_ == 0) {
      const std::size_t first = line.find_first_of("\t;,");
      separator_ = first != std::string::npos      ? line[first]
                   : line.find(" | ") != line.npos ? '|'
                                                   : ' ';
    }
    auto fields = fields_of(line, separator_);
    if (!fields) return {line};
    if (columns_ > 0) return *fields;
    // "NAME 1.0, 1.1"
    const std::vector<std::string_view> words = parts_of(fields->front(), " ");
    std::vector<std::string> out(words.begin(), words.end());
    if (out.size() < 2 || lower(words[1]).starts_with("name")) return *fields;
    out.insert(out.end(), fields->begin() + 1, fields->end());
    return out;
  }

  bool take_header(const std::vector<std::string>& fields) {
    std::optional<std::size_t> name;
    std::optional<std::size_t> version;
    for (std::size_t i = fields.size(); i-- > 0;) {
      const std::string word = lower(fields[i]);
      for (const char* known : {"name", "package", "component", "purl"}) {
        if (word == known || word == known + std::string(" name") ||
            word == known + std::string("_name"))
          name = i;
      }
      if (word.find("version") != std::string::npos && !word.starts_with("fix")) version = i;
    }
    const bool is_of_purls =
        std::ranges::any_of(fields, [](const auto& one) { return lower(one) == "purl"; });
    if (!name || (!version && !is_of_purls)) return false;
    name_ = *name;
    version_ = version;
    columns_ = fields.size();
    return true;
  }

  char separator_ = ',';
  std::size_t columns_ = 0;  // 0: they have no names
  std::size_t name_ = 0;
  std::optional<std::size_t> version_;
};

}  // namespace

void add_bad_options(Verb verb, BadFlags& flags) {
  verb.add_option("X", flags.names, kMarkHelp);
  verb.add_option("--list", flags.list,
                  "A file of such, one a line, or a table of names and versions; - for standard "
                  "input.\nThose that are not in the graph are reported")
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
  BadList list;
  std::set<std::string> done;
  for (const std::string& line : *lines) {
    const bool is_table =
        line.find_first_of("\t;,") != std::string::npos && !line.starts_with("client:");
    const bool is_whole =
        line.starts_with("client:") || (!is_table && !names.marks_if_there(line).empty());
    for (const std::string& name : is_whole ? std::vector{line} : list.read(line)) {
      if (!done.insert(name).second) continue;
      const std::vector<Mark> found = names.marks_if_there(name);
      out.marks.insert(out.marks.end(), found.begin(), found.end());
      if (found.empty()) out.absent.push_back({clean_name(name), names.versions_of(name)});
    }
  }
  out.listed = done.size();
  // Those first of which other versions are there.
  std::ranges::stable_partition(out.absent,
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
