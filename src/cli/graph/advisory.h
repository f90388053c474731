// Lists of bad packages as advisories have them: names with versions behind them, or a table with a
// header. What is not plainly a version is a range, and a range counts as all versions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace steward::cli {

class Advisory {
 public:
  struct Entry {
    std::string name;  // as package_index.h takes it
    bool was_range = false;

    friend bool operator==(const Entry&, const Entry&) = default;
  };

  // What the next line says is bad; nothing if it names the columns.
  std::vector<Entry> read(std::string_view line);

 private:
  bool take_header(std::string_view line);
  std::vector<Entry> read_row(std::string_view line) const;

  char separator_ = 0;  // 0: the columns have no names
  std::size_t columns_ = 0;
  std::optional<std::size_t> purl_, scope_, name_, version_;
};

}  // namespace steward::cli
