// Reads lists of bad packages as advisories have them: names with versions behind them, or a table
// with a header. What is not plainly a version is a range, and a range counts as all versions. The
// parser refuses nothing, and find_mentions() catches what it misreads.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/graph/graph_names.h"

namespace steward::cli {

inline constexpr std::size_t kNowhere = std::string_view::npos;

// One package, and what a line says of its versions.
struct AdvisoryEntry {
  explicit AdvisoryEntry(std::string_view word);  // NAME, perhaps with a version or a range
  void add(std::string_view word);
  bool has_range() const { return is_range || open_bracket; }
  bool is_bare() const { return versions.empty() && !has_range(); }

  std::string package;  // as package_index.h takes it
  std::vector<std::string> versions;
  std::vector<std::size_t> pairs;  // Each is the index of A in "[A, B]", which may be an interval.
  std::optional<std::size_t> open_bracket;
  bool has_colon;
  bool is_range = false;
  bool is_guess = false;  // It counts only if the graph has it.
};

struct AdvisoryLine {
  std::vector<AdvisoryEntry> entries;
  bool is_understood = true;
  bool is_header = false;
  bool is_qualified = false;   // The title of its versions has a word that is not understood.
  std::string continues = {};  // It may continue the entry of this package.
};

// What the header of a table says.
struct AdvisoryColumns {
  using Columns = std::vector<std::size_t>;  // all that fit a role equally well

  static std::optional<AdvisoryColumns> of(std::string_view line);  // nullopt for no header
  static bool is_title(std::string_view word);
  Result<std::vector<std::string>> cells_of(std::string_view row) const;
  std::string describe() const;

  char separator = ' ';
  std::vector<std::string> titles;
  Columns purl, scope, name, version;
  Columns bound;  // It holds one end of a range, so each row stands for all versions.
  Columns other;  // versions that are not the bad ones
  bool is_qualified = false;
  bool is_weak = false;  // It has no plain titles for names and versions, so it may be prose.
};

struct Advisory {
  // Takes the next line, without its comment. A block begins after an empty line or a comment.
  AdvisoryLine read(std::string_view line, bool begins_block = false);

  static std::vector<std::string_view> words_in(std::string_view text);
  static bool has_letter(std::string_view word);
  static bool is_range_word(std::string_view word);  // such as "before"
  static bool is_neutral(std::string_view word);     // such as "and", an ecosystem or a date

  std::optional<AdvisoryColumns> columns;  // of the current table
  std::string last_package;

 private:
  bool take_header(std::string_view line, bool begins_block, std::vector<AdvisoryEntry>& as_row);
};

// The most work that a list may cause, in bytes of entries and in names of the graph examined.
inline constexpr std::uint64_t kMaxListWork = 256 << 20;
inline std::uint64_t work_of_lookup(std::uint64_t alike) {
  return alike == 0 ? 0 : 128 + 16 * alike;
}

struct Mention {
  std::string name;
  std::size_t offset = 0;  // in the line
};

// If a line, comment or not, names a package of the graph and holds anything that the package's
// entry did not use, then the package is possibly affected. A name that is only similar, or is part
// of another, counts if the line also holds its version. Adds to `work`, and stops at its limit.
std::map<accountability::ItemIndex, Mention> find_mentions(std::string_view line,
                                                           const AdvisoryLine& read,
                                                           const ItemNames& names,
                                                           std::uint64_t& work);

}  // namespace steward::cli
