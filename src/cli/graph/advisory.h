// Reads lists of bad packages as advisories have them: names with versions behind them, or a table
// with a header. What is not plainly a version is a range, and a range counts as all versions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/graph/advisory_columns.h"
#include "common/result.h"

namespace steward::cli {

class Advisory {
 public:
  struct Entry {
    std::string name;  // as package_index.h takes it
    bool was_range = false;

    friend bool operator==(const Entry&, const Entry&) = default;
  };

  // Returns what the next line says is bad, which is nothing for a header. It refuses a line with
  // a word that cannot be a package, and an ambiguous header. Another table can begin only after
  // an empty line or a comment, which `begins_block` says.
  Result<std::vector<Entry>> read(std::string_view line, bool begins_block = false);

  // Returns what else may be a bad package in the line that was read last, in case its table was
  // misunderstood: a name in another column, a version anywhere in an aligned row, or the first
  // word of a header.
  std::vector<std::string> mentions(std::string_view line) const;

  // How the lines were read, as in "a table with names in ...".
  std::string reading() const;

 private:
  Result<std::vector<Entry>> read_row(std::string_view line) const;

  std::optional<AdvisoryColumns> columns_;
};

}  // namespace steward::cli
