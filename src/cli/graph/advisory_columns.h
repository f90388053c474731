// Finds out from the header of an advisory's table which columns hold the names and the versions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace steward::cli {

struct AdvisoryColumns {
  using Column = std::optional<std::size_t>;

  // Returns nullopt if the line is no header, and an error if two columns fit one role equally
  // well.
  static Result<std::optional<AdvisoryColumns>> of(std::string_view line);

  // Whether a word is usual as the title of a column.
  static bool is_title(std::string_view word);

  // Whether spaces or repeated tabs separate the cells of a row, so that their columns are a guess.
  bool is_aligned(std::string_view row) const;

  // Returns the cells of a row, without the empty ones that only align it.
  Result<std::vector<std::string>> cells_of(std::string_view row) const;

  std::string describe() const;

  char separator = ' ';
  std::vector<std::string> titles = {};
  Column purl = {};
  Column scope = {};
  Column name = {};
  Column version = {};
  Column bound = {};  // It holds one end of a range, so each row stands for all versions.
};

}  // namespace steward::cli
