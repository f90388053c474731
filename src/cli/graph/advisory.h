// Reads lists of bad packages as advisories have them: names with versions behind them, or a table
// with a header. What is not plainly a version is a range, and a range counts as all versions. The
// parser refuses nothing, and graph_bad.cc doubts whatever the entries of a line did not use.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/graph/advisory_prose.h"
#include "common/result.h"

namespace steward::cli {

inline constexpr std::size_t kNowhere = std::string_view::npos;
inline constexpr std::string_view kDecimalDigits = "0123456789";

// One package, and what a line says of its versions.
struct AdvisoryEntry {
  explicit AdvisoryEntry(std::string_view word);  // NAME, perhaps with a version or a range
  void add(std::string_view word);
  bool has_range() const { return is_range || open_bracket; }
  bool is_bare() const { return versions.empty() && !has_range(); }

  std::string package;    // as package_index.h takes it
  std::string ecosystem;  // empty if the line does not say
  std::vector<std::string> versions;
  std::vector<std::size_t> pairs;  // Each is the index of A in "[A, B]", which may be an interval.
  std::optional<std::size_t> open_bracket;
  bool has_colon;
  bool is_range = false;
  bool is_guess = false;  // It counts only if the graph has it.
};

struct AdvisoryLine {
  std::vector<AdvisoryEntry> entries = {};
  std::string details = {};  // the cells that, by their titles, say nothing about versions
  std::vector<FixedVersion> fixed = {};
  bool is_understood = true;
  bool is_header = false;
  bool is_row = false;  // It has one cell for each title of its table.
};

// What the header of a table says.
struct AdvisoryColumns {
  // With a column of bounds, each row stands for all versions. kSafe has the versions to move to.
  enum Role { kNone, kPurl, kScope, kName, kVersion, kBound, kSafe, kEcosystem, kDetail };

  static std::optional<AdvisoryColumns> of(std::string_view line);  // nullopt for no header
  // A comment is a header only if it consists of short titles.
  static std::optional<AdvisoryColumns> of_comment(std::string_view comment);
  static bool is_title(std::string_view word);
  Result<std::vector<std::string>> cells_of(std::string_view row) const;
  std::string text_of(const std::vector<std::string>& cells, Role role) const;
  bool has(Role role) const { return std::ranges::count(roles, role) > 0; }
  std::string describe() const;

  char separator = ' ';
  std::vector<std::string> titles;
  std::vector<Role> roles;    // one for each title
  bool is_qualified = false;  // The title of the versions has a word that is not understood.
  bool is_weak = false;       // It has no plain titles for names and versions, so it may be prose.
};

// Reads a line without its comment. `table` is the current header, which the line may replace. A
// block begins after an empty line or a comment.
AdvisoryLine read_advisory_line(std::string_view line, bool begins_block,
                                std::optional<AdvisoryColumns>& table);

// Whether the line has a name, and no name in place of its versions, where the columns say so.
bool fits_columns(std::string_view line, const AdvisoryColumns& columns);

std::vector<std::string_view> words_in(std::string_view text);
bool has_letter(std::string_view word);
bool is_range_word(std::string_view word);  // such as "before"
bool is_neutral(std::string_view word);     // such as "and", an ecosystem or a date

}  // namespace steward::cli
